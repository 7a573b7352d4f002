using System.Diagnostics;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Api.Acme;

/// <summary>Runs an <see cref="OrderDesk"/> while this queen leads and ACME is on. A lost term or a new setup ends its calls.</summary>
internal sealed class AcmeKeeper(
    IQueen queen, ObjectStorage storage, StoreClient store, TlsSecrets secrets, SelfCheck check, TimeSpan tick, TimeProvider time,
    ILogger log)
{
    private const string KeyEntry = "key", UnusablePrefix = "unusable-";

    /// <summary>The pause after an idle round is this multiple of its duration, so a large cluster is looked at less often.</summary>
    private const int Rest = 20;

    private static readonly TimeSpan AfterDamage = TimeSpan.FromSeconds(30);

    private TimeSpan ShortestRest => tick / 20;

    private TimeSpan LongestRest => tick * 5;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(tick, cancellation);
            LeadershipScope term = await queen.WaitForLeadershipAsync(cancellation);
            using var leading = CancellationTokenSource.CreateLinkedTokenSource(term.Lost, cancellation);
            try
            {
                var records = new AcmeRecords(storage, store, time, log);
                if (StoredSettings.Read(records.State).Get(AcmeSettings.AcceptTerms)) await LeadAsync(records, term.Term, leading);
                else await records.DeleteAsync(AcmeSecrets.Challenges, leading.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // The next leader continues from the records.
            }
            catch (Exception damage) when (damage is InvalidDataException or UndecryptableObjectException)
            {
                log.OrdersStopped(damage.Message);
                await Task.Delay(AfterDamage, cancellation);
            }
        }
    }

    private async Task LeadAsync(AcmeRecords records, Term term, CancellationTokenSource leading)
    {
        CancellationToken ending = leading.Token;
        if (SetupOf(records) is not { HasKey: true } setup)
        {
            await MakeKeyAsync(records, ending);
            return;
        }
        using var authority = new AuthorityCalls(setup, check, time, ending);
        var desk = new OrderDesk(records, secrets, authority, time, log);
        try
        {
            while (true)
            {
                await Task.Delay(ShortestRest, ending);
                if (!(await store.FreshAsync(ending)).TryGet(out StoreSnapshot? state, out _)) continue;
                long begun = Stopwatch.GetTimestamp();
                records.Load(state);
                if (queen.Status.Term != term || SetupOf(records)?.Digest != setup.Digest) return;
                await desk.WorkAsync([.. storage.Scan<Ingress>(state, "")], ending);
                long rest = desk.IsOrdering ? 0 : Rest * Stopwatch.GetElapsedTime(begun).Ticks;
                await desk.Finished.WaitAsync(TimeSpan.FromTicks(Math.Clamp(rest, tick.Ticks, LongestRest.Ticks)), ending);
            }
        }
        finally
        {
            await leading.CancelAsync();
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
