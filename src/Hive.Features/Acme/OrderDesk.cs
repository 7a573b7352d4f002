using Hive.Acme;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Features.Acme;

/// <summary>The rounds of one leader. Only a round writes records. Calls run beside the rounds, at most one for each Secret.</summary>
internal sealed class OrderDesk(AcmeRecords records, TlsSecrets secrets, AuthorityCalls authority, TimeProvider time, ILogger log)
{
    /// <summary>The slow hosts of one namespace must leave room for the others.</summary>
    private const int MostCalls = 16, NamespaceCalls = 4;

    /// <summary>A namespace gets this many records in any case.</summary>
    private const int SureRecords = 20;

    private readonly Dictionary<string, Call> _calls = [];
    private readonly Dictionary<string, (OrderMemory Memory, long Turn)> _seen = [];
    private long _turns;

    public required Func<bool> StoreHasRoom { get; init; }

    public WakeSignal Finished { get; } = new();

    public Task Calls => Task.WhenAll(_calls.Values.Select(call => call.Result));

    public bool IsOrdering => records.All.Values.Any(record => record.Status?.Phase == OrderPhase.Ordering);

    private AcmeSetup Setup => authority.Setup;

    public async Task WorkAsync(Ingress[] ingresses, CancellationToken cancellation)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (await records.UpdateHoldsAsync(ingresses, Setup.Settings, cancellation) is not { } holds) return;
        HashSet<string> justChecked = [.. _calls.Where(entry => entry.Value.IsCheck).Select(entry => entry.Key)];
        await CollectAsync(now, cancellation);
        IEnumerable<string> tokens = records.All.Values.Where(record => record.Status is not null)
            .SelectMany(record => record.Order?.Tokens ?? []).Append(SelfCheck.Token).Distinct();
        if (!await records.PutAsync(AcmeSecrets.Challenges, tokens.Select(one => (one, Setup.Key.AnswerTo(one))), cancellation)) return;

        var scene = new OrderScene(now, Setup.Settings, Setup.Digest, holds, records.All.Values, AccountKey.Generate);
        Dictionary<string, Wish> wishes = secrets.WishesOf(records.State, ingresses);
        // A check is valid only for a short time, so the step after it goes first. The others take turns.
        string[] names = [.. wishes.Keys.Union(records.All.Keys).Except(_calls.Keys)
            .OrderByDescending(justChecked.Contains).ThenBy(name => _seen.GetValueOrDefault(name).Turn)];
        foreach (string name in names) await StepAsync(scene, name, wishes.GetValueOrDefault(name), cancellation);
    }

    private async Task StepAsync(OrderScene scene, string name, Wish? wish, CancellationToken cancellation)
    {
        CertificateRecord record = records.All.GetValueOrDefault(name) ?? new(wish!.Namespace, wish.Secret, wish.NamespaceUid, []);
        OrderMemory memory = _seen.GetValueOrDefault(name).Memory ?? new();
        StoreSnapshot state = records.State;
        bool hasRoom = _calls.Count < MostCalls && _calls.Values.Count(call => call.Wish.Namespace == record.Namespace) < NamespaceCalls;
        if (!hasRoom && record.Status is not null) return;
        OrderStep step = OrderPlanner.Next(scene, wish, wish is null ? default : secrets.Read(state, name, wish), record, memory);
        if (step.Call == OrderCall.Forget)
        {
            _seen.Remove(name);
            await records.DeleteAsync(name, cancellation);
            return;
        }
        if (!records.All.ContainsKey(name) && !MayAddRecord(step)) return;
        // An order that is stored and not sent would have to be searched for.
        if (step.Call == OrderCall.Place && !hasRoom) return;
        bool isStored = await records.SaveAsync(name, step.Record, cancellation);
        if (!isStored || !hasRoom || step.Call == OrderCall.None || wish is null) return;
        Task<CallResult> result = Task.Run(() => step is { Call: OrderCall.Deliver, Record.Certificate: { } certificate }
            ? secrets.DeliverAsync(state, wish, certificate, cancellation)
            : authority.RunAsync(step), cancellation);
        result.GetAwaiter().OnCompleted(Finished.Set);
        _calls[name] = new Call(scene, wish, step, result);
        _seen[name] = (memory, ++_turns);
    }

    /// <summary>Records lie in kube-system, where no quota or share of their own namespace counts them.</summary>
    private bool MayAddRecord(OrderStep first)
    {
        bool isRefusal = first is { Call: OrderCall.None, Record.Certificate: null };
        if (!isRefusal && StoreHasRoom()) return true;
        return records.All.Values.Count(other => other.Namespace == first.Record.Namespace) < SureRecords;
    }

    /// <summary>A result that cannot be stored is kept for the next round.</summary>
    private async Task CollectAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        foreach ((string name, Call call) in _calls.Where(entry => entry.Value.Result.IsCompleted).ToArray())
        {
            CallResult result = await call.Result;
            if (records.All.TryGetValue(name, out CertificateRecord? record) && call.BeganWith(record))
            {
                record = OrderResults.Apply(call.Scene with { Now = now }, call.Wish, record, result);
                if (!await records.SaveAsync(name, record, cancellation)) continue;
                _seen[name] = (OrderResults.Remember(_seen[name].Memory, record, result, now), _seen[name].Turn);
                if (result is Issued) log.CertificateIssued(record.Namespace, record.Secret);
                if (result is Failed failed) log.OrderFailed(record.Namespace, record.Secret, failed.Cause);
            }
            _calls.Remove(name);
        }
    }

    private sealed record Call(OrderScene Scene, Wish Wish, OrderStep Step, Task<CallResult> Result)
    {
        public bool IsCheck => Step.Call == OrderCall.Check;

        public bool BeganWith(CertificateRecord record) => AcmeRecords.TextOf(record) == AcmeRecords.TextOf(Step.Record);
    }
}
