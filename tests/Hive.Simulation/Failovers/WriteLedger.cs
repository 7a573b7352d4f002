using System.Numerics;
using Hive.Simulation.World;

namespace Hive.Simulation.Failovers;

/// <summary>What the application has written to one volume. Bit N is the write at the time N times <see cref="Period"/>.</summary>
internal sealed class WriteLedger(string folder)
{
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private BigInteger _precious;
    private TimeSpan _allowedLoss;

    /// <summary>The writes that the application has last seen.</summary>
    public BigInteger Seen { get; private set; }

    public void Write(SimFiles files, TimeSpan now)
    {
        BigInteger write = BigInteger.One << (int)(now.Ticks / Period.Ticks);
        files.Writes |= write;
        Seen |= write;
        _precious |= write;
    }

    /// <summary>The next start may lack the last writes of this length of time.</summary>
    public void AllowLoss(TimeSpan loss) => _allowedLoss = loss > _allowedLoss ? loss : _allowedLoss;

    /// <summary>For writes that a lost disk had, or that a user has rolled back.</summary>
    public void GiveUp(BigInteger writes) => _precious &= ~writes;

    public void CheckStart(BigInteger files)
    {
        BigInteger lost = Seen & ~files;
        long span = lost.IsZero ? 0 : (long)(BigInteger.Log2(lost) - BigInteger.TrailingZeroCount(lost)) + 1;
        Violation.Unless(Period * span <= _allowedLoss, "no-stale-copy-serves",
            () => $"{folder} lacks the writes of {Period * span}, and may lack those of {_allowedLoss}");
        Seen = files;
        _allowedLoss = TimeSpan.Zero;
    }

    public void CheckKept(BigInteger onDisks)
    {
        BigInteger gone = _precious & ~onDisks;
        Violation.Unless(gone.IsZero, "newest-copy-stays", () => $"no disk has the write {BigInteger.Log2(gone)} of {folder}");
    }
}
