using System.Collections.Immutable;
using Hive.Platform.Loops;
using Hive.Queen.Core;
using Hive.Queen.Storage;
using Hive.Store;

namespace Hive.Queen.Shell;

/// <summary>
/// This member's state differs from the state of the majority. It must not serve, vote or lead.
/// </summary>
public sealed class StateDivergedException(string message) : Exception(message)
{
    /// <summary>The time of the last entry that the cluster has too. Zero if that is unknown.</summary>
    public WallTime PartedAt { get; init; }

    /// <summary>The time of the last entry in this member's log. Zero if that is unknown.</summary>
    public WallTime LastEntryAt { get; init; }

    internal static StateDivergedException Contradicted(Raft.RaftNode raft) =>
        new(Storage.RebuildText.Contradicted(raft.Contradicted!.Value))
        {
            PartedAt = raft.ContradictedAfter,
            LastEntryAt = raft.LastEntryAt,
        };
}

/// <summary>
/// Passes digests from apply and from other members to <see cref="DigestWatch"/>, and acts on the
/// result.
/// </summary>
/// <param name="tell">Sends a digest to one member, or to all.</param>
/// <param name="condemn">Makes sure that this member's state is never used again, and stops the member.</param>
internal sealed class StateComparison(
    QueenOptions options, KeyValueStore store, Func<Raft.Membership?> membership, Action<MemberId, StateDigest> tell,
    Action<StateDivergedException> condemn, TimeProvider time)
{
    /// <summary>The warning of a member that keeps files with a history which the cluster has replaced.</summary>
    private static string DivergedText(string writes) =>
        "acknowledged writes may be lost: the history of this queen differed from that of the cluster, and it keeps its own in "
        + $"diverged/ in its data folder. {(writes.Length > 0 ? writes + ". " : "")}"
        + "Check your data, and then move that folder elsewhere to accept the cluster's state";

    private readonly Lock _gate = new();
    private readonly DigestWatch _watch = new(options.Self);
    private readonly Dictionary<MemberId, long> _answeredAt = [];
    private volatile string? _keptWrites = DivergedFiles.Describe(options.Disk);

    /// <summary>Reports an earlier difference until an administrator has moved its files away.</summary>
    public ImmutableArray<string> Warnings => _keptWrites is { } writes ? [DivergedText(writes)] : [];

    public bool KeepsDivergedFiles => _keptWrites is not null;

    /// <summary>Describes each member whose state differed from this member's at the latest comparison.</summary>
    public string[] Differences
    {
        get
        {
            if (Agreement.Differences == 0) return [];
            Raft.Membership? members = membership();
            lock (_gate) return [.. _watch.Differing.Where(one => members?.Find(one.Member) is not null).Select(Describe)];
        }
    }

    public DigestAgreement Agreement
    {
        get
        {
            lock (_gate) return _watch.Agreement;
        }
    }

    /// <summary>Called on the apply thread after each entry.</summary>
    public void Applied(Raft.Entry entry)
    {
        if (DigestWatch.IsCheckpoint(entry, options.Limits)) TellAll(store.Digest);
    }

    /// <summary>
    /// Compares the state soon after a start, also in a cluster with few writes. Sends the digest until
    /// a majority has been at the same entry and has answered.
    /// </summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            await run.NextBeatAsync(options.Limits.FirstComparison);
            if (!run.Cancellation.IsCancellationRequested) Look();
        }
    }

    /// <summary>One beat of <see cref="RunAsync"/>.</summary>
    public void Look()
    {
        if (KeepsDivergedFiles) LookForDivergedFiles();
        int voters = membership()?.Voters.Length ?? 0;
        lock (_gate)
        {
            if (_watch.Compared > 0 && _watch.Compared >= Math.Min(voters - 1, voters / 2 + 1) && !_watch.Differing.Any()) return;
        }
        if (voters > 1 && store.Digest is { Index.Value: > 0 } own) TellAll(own);
    }

    /// <summary>Takes another member's digest. Answers with this member's digest of the same entry, if it is known.</summary>
    public void Take(MemberId member, StateDigest digest)
    {
        // Members that a recovery has left out could outvote this one.
        if (membership() is { } known && known.Find(member) is null) return;
        if (store.Digest is var present && present.Index == digest.Index) Record(options.Self, present);
        ulong? own;
        lock (_gate) own = _watch.Find(options.Self, digest.Index);
        Record(member, digest);
        if (own is { } value && MayAnswer(member)) tell(member, new StateDigest(digest.Index, value));
    }

    /// <summary>An answer looks like a question. The pause keeps two members from answering each other for ever.</summary>
    private bool MayAnswer(MemberId member)
    {
        lock (_gate)
        {
            if (_answeredAt.TryGetValue(member, out long last) && time.GetElapsedTime(last) < options.Limits.FirstComparison) return false;
            _answeredAt[member] = time.GetTimestamp();
            return true;
        }
    }

    private void LookForDivergedFiles()
    {
        try
        {
            _keptWrites = DivergedFiles.Describe(options.Disk);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The folder is being moved, or cannot be read. The warning stays.
        }
    }

    private void TellAll(StateDigest own)
    {
        tell(MemberId.None, own);
        Record(options.Self, own);
    }

    private void Record(MemberId member, StateDigest digest)
    {
        DigestVerdict? verdict;
        int voters = membership()?.Voters.Length ?? int.MaxValue;
        lock (_gate) verdict = _watch.Seen(member, digest, voters);
        if (verdict is not { } found) return;
        string difference = Describe((found.Other, found.At));
        options.Log(QueenLogLevel.Error, difference);
        if (!found.SelfDiffers) return;
        condemn(new StateDivergedException(
            $"{difference}, and a majority agrees with the other member: this member stops, and rebuilds itself at its next start"));
    }

    private static string Describe((MemberId Member, LogIndex At) other) =>
        $"after entry {other.At} the state of this member and that of member {other.Member} differ";
}
