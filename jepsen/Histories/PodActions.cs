using System.Collections.Immutable;
using System.Globalization;

namespace Hive.Jepsen.Histories;

/// <summary>
/// One run of a pod's program, as the program itself recorded it. Times are milliseconds of the
/// machine's boot clock, which all nodes share.
/// </summary>
/// <param name="Uid">UID of the pod.</param>
/// <param name="From">Its first heartbeat.</param>
/// <param name="Until">Its last heartbeat. It certainly ran until then.</param>
public sealed record PodLife(string Pod, string Uid, long From, long Until)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"{Pod} (uid {Uid}) ran from {From / 1e3:0.00} s until {Until / 1e3:0.00} s at least");
}

/// <summary>The state of a pod or ReplicaSet from a revision on.</summary>
/// <param name="Key">Its key in the store.</param>
/// <param name="Owner">UID of its controller. Empty if it has none.</param>
/// <param name="Counts">For a pod: true if it counts as a replica, which means that it is neither
/// finished nor being deleted. False if it is deleted.</param>
/// <param name="Replicas">For a ReplicaSet: the requested number of pods.</param>
/// <param name="StandsInFor">For a stand-in: the name of the pod that it replaces. Otherwise empty.</param>
public sealed record ObjectFact(long Revision, string Key, string Uid, string Owner, bool Counts, long Replicas, string StandsInFor = "");

/// <summary>Operations on Deployments, and the resulting pods.</summary>
public static class PodActions
{
    /// <summary>Scales, updates, deletes or reads.</summary>
    public sealed record Change(string What) : Action
    {
        public override string ToString() => What;
    }

    /// <summary>All changes of one kind of objects between two revisions, without a gap.</summary>
    public sealed record Told(string Prefix, long After, long Until, ImmutableArray<ObjectFact> Facts) : Action
    {
        public override string ToString() => string.Create(CultureInfo.InvariantCulture,
            $"{Facts.Length} changes under {Prefix} after {After} up to {Until}");
    }

    /// <summary>The state after all faults have ended and no client makes changes any more.</summary>
    /// <param name="Problem">What was still different from the request after a long wait. Empty if
    /// there was nothing.</param>
    /// <param name="Running">UIDs of the pods that the API reports as running and ready.</param>
    /// <param name="At">When this was read, on the clock of <paramref name="Lives"/>.</param>
    /// <param name="Lives">All recorded runs of pods, read some time later.</param>
    public sealed record Settle(string Problem, ImmutableArray<string> Running, long At, ImmutableArray<PodLife> Lives) : Action
    {
        public override string ToString() => Problem.Length > 0
            ? $"not settled: {Problem}"
            : string.Create(CultureInfo.InvariantCulture, $"settled with {Running.Length} pods, {Lives.Length} lives");
    }
}
