using Hive.Queen;

namespace Hive.Etcd.Rpc;

/// <summary>
/// Tracks whether a leader is known. Provides a token that ends the streams which require one
/// (metadata <c>hasleader</c>), after no leader was known for the whole time-out. One timer checks
/// this for all streams.
/// </summary>
internal sealed class LeaderPresence : IDisposable
{
    private const int LooksPerPatience = 6;
    private readonly IQueen _queen;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private CancellationTokenSource _lost = new();
    private int _missed;

    public LeaderPresence(IQueen queen, EtcdLimits limits, TimeProvider time)
    {
        _queen = queen;
        var period = limits.LeaderlessTimeout / LooksPerPatience;
        _timer = time.CreateTimer(_ => Look(), null, Platform.Beat.UntilNext(period, time), period);
    }

    public bool IsPresent => !_queen.Status.Leader.IsNone;

    /// <inheritdoc cref="StallAlarm.Refusing"/>
    public CancellationToken Stalled => _queen.Alarm.Refusing;

    /// <inheritdoc cref="IQueen.IsRebuilding"/>
    public bool IsRebuilding => _queen.IsRebuilding;

    /// <summary>Waits until this member has the cluster's state, or for the time-out of a read.</summary>
    public async ValueTask<RpcStatus> WaitForStateAsync(CancellationToken cancellation) =>
        (await _queen.ReadAsync(cancellation)).Code is not QueenCode.Ok and var code ? EtcdErrors.Of(code) : RpcStatus.Ok;

    /// <summary>
    /// Cancelled when the leader is lost, if the call requires a leader. Never cancelled for other
    /// calls.
    /// </summary>
    public CancellationToken LostToken(RpcContext context)
    {
        if (!context.RequiresLeader) return CancellationToken.None;
        lock (_gate) return _lost.Token;
    }

    public void Dispose()
    {
        _timer.Dispose();
        lock (_gate) _lost.Dispose();
    }

    private void Look()
    {
        CancellationTokenSource? ended = null;
        lock (_gate)
        {
            _missed = _queen.Status.Leader.IsNone ? _missed + 1 : 0;
            if (_missed == LooksPerPatience) (ended, _lost) = (_lost, new CancellationTokenSource());
        }
        if (ended is null) return;
        ended.Cancel();
        ended.Dispose();
    }
}
