using System.Numerics;

namespace Hive.Standby.Tests.Simulation;

/// <summary>What the application has written to one volume. Bit N is the write of second N.</summary>
internal sealed class WriteLedger
{
    private BigInteger _seen, _precious;
    private long _allowedSeconds = -1;

    public BigInteger Write(long now)
    {
        _seen |= BigInteger.One << (int)now;
        _precious |= _seen;
        return _seen;
    }

    /// <summary>The next start may lack the writes of the last seconds.</summary>
    public void AllowLoss(long seconds) => _allowedSeconds = Math.Max(_allowedSeconds, seconds);

    /// <summary>For writes that a lost disk had, or that a user has rolled back.</summary>
    public void GiveUp(BigInteger writes) => _precious &= ~writes;

    public void CheckStart(BigInteger files)
    {
        BigInteger lost = _seen & ~files;
        long seconds = lost.IsZero ? -1 : (long)(BigInteger.Log2(lost) - BigInteger.TrailingZeroCount(lost));
        BrokenPromiseException.Unless(seconds <= _allowedSeconds, "a pod has started on a stale copy");
        _seen = files;
        _allowedSeconds = -1;
    }

    public void CheckKept(BigInteger onDisks) =>
        BrokenPromiseException.Unless((_precious & ~onDisks).IsZero, "the newest copy was deleted");
}

internal sealed class BrokenPromiseException(string message) : Exception(message)
{
    public static void Unless(bool holds, string breach)
    {
        if (!holds) throw new BrokenPromiseException(breach);
    }
}
