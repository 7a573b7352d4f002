using System.Numerics;
using Hive.Objects;
using Hive.Simulation.World;

namespace Hive.Simulation.Failovers;

/// <summary>A user has accepted the copy on a node.</summary>
/// <param name="Moment">Hive has said that the copy lacks only later writes. Null if it has promised nothing.</param>
internal sealed record Consent(string Node, TimeSpan? Moment);

/// <summary>What the application has written to one volume. Bit N is the write at the time N times <see cref="Period"/>.</summary>
internal sealed class WriteLedger(string folder)
{
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private BigInteger _precious;

    /// <summary>The writes that the next start must find.</summary>
    public BigInteger Seen { get; private set; }

    public string Folder => folder;

    /// <summary>The writes of each snapshot that was ever taken.</summary>
    public Dictionary<SnapshotId, BigInteger> Snapshots { get; } = [];

    /// <summary>The consents since the last start.</summary>
    public List<Consent> Consents { get; } = [];

    /// <summary>All possible writes from before a time.</summary>
    public static BigInteger Before(TimeSpan time) => time <= TimeSpan.Zero ? 0 : (BigInteger.One << (int)(time.Ticks / Period.Ticks)) - 1;

    public void Write(SimFiles files, TimeSpan now)
    {
        BigInteger write = BigInteger.One << (int)(now.Ticks / Period.Ticks);
        files.Writes |= write;
        Seen |= write;
        _precious |= write;
    }

    /// <summary>The next start may lack these writes. Some disk must still keep them.</summary>
    public void Forget(BigInteger writes) => Seen &= ~writes;

    /// <summary>For writes that a lost or restored disk had, or that a user has rolled back.</summary>
    public void GiveUp(BigInteger writes) => _precious &= ~writes;

    /// <summary>Hive has said that a copy with these files lacks only what was written after a moment.</summary>
    public void CheckStatement(string statement, TimeSpan moment, BigInteger files)
    {
        BigInteger unstated = Seen & ~files & Before(moment);
        Violation.Unless(unstated.IsZero, "stated-loss-is-not-too-small",
            () => $"{statement} names the moment {moment}, and {folder} lacks the write of {FirstOf(unstated)}");
    }

    public void CheckFailover(string node, BigInteger files, TimeSpan limit)
    {
        BigInteger lost = Seen & ~files;
        if (lost.IsZero || IsAccepted(node, lost)) return;
        TimeSpan span = (Period * (long)BigInteger.Log2(lost)) - FirstOf(lost) + Period;
        Violation.Unless(span <= limit, "failover-keeps-its-limit",
            () => $"the failover of {folder} to {node} loses {span} from {FirstOf(lost)} on, which no user has accepted");
    }

    public void CheckStart(string node, BigInteger files)
    {
        BigInteger lost = Seen & ~files;
        Violation.Unless(lost.IsZero || IsAccepted(node, lost), "no-stale-copy-serves",
            () => $"{folder} on {node} lacks the write of {FirstOf(lost)}, and Hive has not said so");
        Seen = files;
        Consents.Clear();
    }

    public void CheckKept(BigInteger onDisks)
    {
        BigInteger gone = _precious & ~onDisks;
        Violation.Unless(gone.IsZero, "newest-copy-stays", () => $"no disk has the write of {FirstOf(gone)} to {folder}");
    }

    private static TimeSpan FirstOf(BigInteger writes) => Period * (long)BigInteger.TrailingZeroCount(writes);

    private bool IsAccepted(string node, BigInteger lost) =>
        Consents.Any(consent => consent.Node == node && (lost & Before(consent.Moment ?? TimeSpan.Zero)).IsZero);
}
