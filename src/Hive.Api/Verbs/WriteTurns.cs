using Hive.Admission;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Store;

namespace Hive.Api.Verbs;

/// <summary>
/// Keeps parallel writers from starving each other. A write under a quota, or one that takes an
/// address, relies on a whole collection, so any other write in it makes the commit fail. Such
/// writes take turns on this queen, and repeat only the rules that read the collection. Webhooks
/// are neither called again nor waited for in a turn.
/// </summary>
public sealed class WriteTurns(ObjectStorage storage, AdmissionChain chain, Func<bool> hasOtherQueens, ApiLimits limits, TimeProvider time)
{
    /// <summary>After this many turns without a gap, the writers on other queens get one.</summary>
    private const int TurnsBeforeGap = 8;

    private readonly TurnTable _turns = new(limits.WriteTurn, time);

    /// <summary>Waits for the other writers of one object that have had a conflict.</summary>
    internal async ValueTask<IDisposable> TakeAsync(string key) => await _turns.TakeAsync(key);

    /// <summary>Commits an admitted write. Null if it must be admitted again on a fresh state.</summary>
    /// <param name="at">The state on which it was admitted.</param>
    /// <param name="commit">Proposes the write with these guards. Returns null if one was false.</param>
    internal async ValueTask<Outcome<Revision?>> CommitAsync(
        AdmissionCall call, StoreSnapshot at, Func<IEnumerable<Comparison>, ValueTask<Outcome<Revision?>>> commit,
        CancellationToken cancellation)
    {
        int own = call.Reliances.FindIndex(reliance => reliance.Name.Length == 0 && reliance.Kind == call.Kind);
        // A Service may rely on all Services and on those of its namespace. The wider collection comes first.
        using TurnTable.Turn? turn = own < 0 ? null : await _turns.TakeAsync(call.Kind.StoragePrefix(call.Reliances[own].Namespace));
        Reliance[] objects = [.. call.Reliances.Where(reliance => reliance.Name.Length > 0)];
        (StoreSnapshot state, IReadOnlyList<Reliance> reliances) = (at, call.Reliances);
        for (int attempt = 0; attempt < limits.AllocationRetries; attempt++)
        {
            cancellation.ThrowIfCancellationRequested();
            if (attempt > 0 || (turn is not null && storage.Local.Revision != at.Revision))
            {
                state = storage.Local;
                if (HasChanged(call, objects, at, state) || Confirm(call, state) is not { } confirmed) break;
                reliances = [.. objects, .. confirmed];
            }
            var reader = new SnapshotReader(storage, state);
            long begun = time.GetTimestamp();
            Outcome<Revision?> committed = await commit(reliances.Select(reliance => reader.Guard(reliance)));
            if (committed is { Error: null, Value: null } && objects.Length < call.Reliances.Count) continue;
            if (turn?.InARow % TurnsBeforeGap == TurnsBeforeGap - 1) await LeaveGapAsync(time.GetElapsedTime(begun));
            return committed;
        }
        return new Outcome<Revision?>((Revision?)null);
    }

    /// <summary>A follower needs longer for a commit, and would never win against a leader that writes without a gap.</summary>
    private Task LeaveGapAsync(TimeSpan commit) =>
        hasOtherQueens() && commit * 3 < limits.WriteTurn ? Task.Delay(commit * 2, time) : Task.CompletedTask;

    /// <summary>True if the written object or one on which a rule relied differs in the two states.</summary>
    private static bool HasChanged(AdmissionCall call, Reliance[] objects, StoreSnapshot before, StoreSnapshot after) =>
        objects.Append(new Reliance(call.Kind, call.New.Metadata.Namespace, call.New.Metadata.Name))
            .Select(one => KeySpace.Bytes(one.Kind.StorageKey(one.Namespace, one.Name)))
            .Any(key => before.Get(key)?.ModRevision != after.Get(key)?.ModRevision);

    /// <summary>What the write relies on in a later state. Null if its addresses are taken there, or its quota is used up.</summary>
    private List<Reliance>? Confirm(AdmissionCall call, StoreSnapshot state)
    {
        var again = new AdmissionCall(
            call.Kind, call.Old, call.New, call.Subresource, call.Writer, new SnapshotReader(storage, state), call.Uid, call.Now);
        return chain.Allocate(again) is null ? again.Reliances : null;
    }
}
