namespace Hive.Queen;

/// <summary>Tells the servers of a member whether it advances, and ends their streams when it does not.</summary>
public sealed class StallAlarm
{
    private readonly Lock _gate = new();
    private volatile State _state = new(default, new CancellationTokenSource(), new CancellationTokenSource());

    /// <summary>The alarm of a store without consensus. It is never raised.</summary>
    internal static StallAlarm Silent { get; } = new();

    public QueenStall Stall => _state.Stall;

    /// <summary>Cancelled as soon as <see cref="QueenStall.IsOutdated"/> is true. A recovery makes a new token.</summary>
    public CancellationToken Outdated => _state.Outdated.Token;

    /// <summary>The same for <see cref="QueenStall.RefusesCalls"/>.</summary>
    public CancellationToken Refusing => _state.Refusing.Token;

    /// <summary>Returns whether the verdict is new. Handlers of the tokens run on other threads.</summary>
    public bool Report(QueenStall stall)
    {
        if (stall == Stall) return false;
        lock (_gate)
        {
            State next = new(stall, Renewed(_state.Outdated, stall.IsOutdated), Renewed(_state.Refusing, stall.RefusesCalls));
            _state = next;
            if (stall.IsOutdated) _ = next.Outdated.CancelAsync();
            if (stall.RefusesCalls) _ = next.Refusing.CancelAsync();
        }
        return true;
    }

    private static CancellationTokenSource Renewed(CancellationTokenSource source, bool isRaised) =>
        source.IsCancellationRequested && !isRaised ? new CancellationTokenSource() : source;

    private sealed record State(QueenStall Stall, CancellationTokenSource Outdated, CancellationTokenSource Refusing);
}
