namespace Hive.Queen;

/// <summary>Why a member does not advance.</summary>
public enum StallCause : byte { None, NoLeader, Disk, Apply, LeaderUnreachable, EntriesMissing, NoCommit, Loop }

/// <summary>Whether a member advances. The default value means that it does.</summary>
/// <param name="IsOutdated">True if other members may have a newer state, so that clients should move
/// to them. False if the whole cluster waits, because clients would gain nothing.</param>
public readonly record struct QueenStall(StallCause Cause, bool IsOutdated)
{
    /// <summary>Marks a stall among the errors of a member's status.</summary>
    public const string Prefix = "does not advance: ";

    /// <summary>True for all causes except a missing leader, which etcd's clients know and handle themselves.</summary>
    public bool IsFault => Cause is not (StallCause.None or StallCause.NoLeader);

    /// <summary>True if the member refuses proposals and linearizable reads at once.</summary>
    public bool RefusesCalls => IsOutdated && IsFault;

    /// <summary>True if the member answers this call with <see cref="QueenCode.NoLeader"/>, without giving it to its loop.</summary>
    public bool Refuses(Core.QueenInput call) => RefusesCalls
        && call is Core.QueenInput.Read or Core.QueenInput.Renew { IsSession: false } or Core.QueenInput.Propose { LeaderOnly: false };

    public string Text => Prefix + Cause switch
    {
        StallCause.NoLeader => "it has no leader; the queens have no majority, or this one cannot reach it",
        StallCause.Disk => "its disk does not complete writes; check whether the disk is stalled, slow or full",
        StallCause.Apply => "it does not keep up with applying the log; check its processor and memory",
        StallCause.LeaderUnreachable => "the leader does not answer it; check the way from this machine to the leader's peer port",
        StallCause.EntriesMissing => "the leader's entries do not arrive in time; check its network and its disk",
        StallCause.NoCommit => "no majority stores its entries; check the disks of the other queens and the network",
        StallCause.Loop => "its consensus loop is blocked; check its disk and the reader of its log output",
        _ => "no cause is known",
    };
}
