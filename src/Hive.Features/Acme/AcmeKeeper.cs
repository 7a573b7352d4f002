using System.Diagnostics;
using Hive.Api;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Features.Acme;

/// <summary>Runs an <see cref="OrderDesk"/> while this queen leads and ACME is on. A lost term or a new setup ends its calls.</summary>
internal sealed class AcmeKeeper(ObjectServer server, SelfCheck check, TimeSpan tick, TimeProvider time, ILogger log)
{
    private const string KeyEntry = "key", UnusablePrefix = "unusable-";

    /// <summary>The pause after an idle round is this multiple of its duration, so a large cluster is looked at less often.</summary>
    private const int Rest = 20;

    /// <summary>Without ACME, the holds are updated once in this many ticks.</summary>
    private const int TicksForHolds = 10;

    private static readonly TimeSpan AfterDamage = TimeSpan.FromSeconds(30);

    private int _ticks;

    private TimeSpan ShortestRest => tick / 20;

    private TimeSpan LongestRest => tick * 5;

    /// <summary>Runs until the term is lost. The next leader continues from the records.</summary>
    public async Task LeadAsync(Term term, LoopRun run)
    {
        for (TimeSpan pause = tick; ;)
        {
            await run.PauseAsync(pause);
            pause = tick;
            try
            {
                var records = new AcmeRecords(server.Storage, server.Store.InTerm(term), time, log)
                {
                    ListHoldsOfRoutes = state => new StoredRoutes(server.Storage, server.Served.Current, state).ListHoldsOfRoutes(),
                };
                bool isOn = StoredSettings.Read(records.State).Get(AcmeSettings.AcceptTerms);
                if (isOn) await run.UntilAsync(part => OrderAsync(records, term, part), CancellationToken.None);
                else await KeepWithoutOrdersAsync(records, run.Cancellation);
            }
            catch (Exception damage) when (damage is InvalidDataException or UndecryptableObjectException)
            {
                log.OrdersStopped(damage.Message);
                run.Fail(damage.Message);
                pause = AfterDamage;
            }
        }
    }

    /// <summary>The holds also say whose certificate a host shows, and keep a host whose Ingress is deleted for a while.</summary>
    private async Task KeepWithoutOrdersAsync(AcmeRecords records, CancellationToken cancellation)
    {
        await records.DeleteAsync(AcmeSecrets.Challenges, cancellation);
        if (++_ticks % TicksForHolds != 0) return;
        StoreSnapshot state = records.State;
        Ingress[] ingresses = new StoredRoutes(server.Storage, server.Served.Current, state).ForCertificates();
        if (records.Find(AcmeSecrets.Hosts) is null && !ingresses.Any(HiveIngress.Serves)) return;
        await records.UpdateHoldsAsync(ingresses, StoredSettings.Read(state), cancellation);
    }

    /// <summary>Returns when the setup has changed.</summary>
    private async Task OrderAsync(AcmeRecords records, Term term, LoopRun run)
    {
        CancellationToken ending = run.Cancellation;
        if (SetupOf(records) is not { HasKey: true } setup)
        {
            await MakeKeyAsync(records, ending);
            return;
        }
        using var authority = new AuthorityCalls(setup, check, time, ending);
        var secrets = new TlsSecrets(server.Storage, server.Served, server.Writer, term);
        var desk = new OrderDesk(records, secrets, authority, time, log)
        {
            StoreHasRoom = () => server.Queen.Status.Space.Level == SpaceLevel.Plenty,
        };
        try
        {
            while (true)
            {
                await Task.Delay(ShortestRest, ending);
                if (!(await server.Store.FreshAsync(ending)).TryGet(out StoreSnapshot? state, out _))
                {
                    await run.PauseAsync(ShortestRest);
                    continue;
                }
                long begun = Stopwatch.GetTimestamp();
                records.Load(state);
                if (SetupOf(records)?.Digest != setup.Digest) return;
                await desk.WorkAsync(new StoredRoutes(server.Storage, server.Served.Current, state).ForCertificates(), ending);
                long rest = desk.IsOrdering ? 0 : Rest * Stopwatch.GetElapsedTime(begun).Ticks;
                TimeSpan pause = TimeSpan.FromTicks(Math.Clamp(rest, tick.Ticks, LongestRest.Ticks));
                await run.IdleAsync(desk.Finished.WaitAsync(pause, ending));
            }
        }
        finally
        {
            await run.CancelAsync();
            await desk.Calls.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Keeps what the Secret held, because it may be the only copy of another client's key.</summary>
    private Task<bool> MakeKeyAsync(AcmeRecords records, CancellationToken cancellation)
    {
        List<(string, string)> entries = [(KeyEntry, AccountKey.Generate())];
        if (records.Find(AcmeSecrets.Account) is { } old)
        {
            log.SecretDamaged(AcmeSecrets.Namespace, AcmeSecrets.Account);
            entries.AddRange(old.Data.Keys.Select(name => (UnusablePrefix + name, IngressCertificate.TextOf(old, name))));
        }
        return records.PutAsync(AcmeSecrets.Account, entries, cancellation);
    }

    /// <summary>Returns null while the account has no key.</summary>
    private static AcmeSetup? SetupOf(AcmeRecords records) => records.Find(AcmeSecrets.Account) is { } account
        ? new(StoredSettings.Read(records.State), records.Find(AcmeSecrets.Credentials), IngressCertificate.TextOf(account, KeyEntry))
        : null;
}
