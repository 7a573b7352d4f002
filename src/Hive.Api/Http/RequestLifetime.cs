using Hive.Api.Protocol;
using Hive.Queen;

namespace Hive.Api.Http;

/// <summary>
/// Cancels a request when its client disconnects. A long request also ends when its permit is
/// revoked, and a stream when the server stops. A stopping server finishes all other requests.
/// </summary>
internal sealed class RequestLifetime(StallAlarm alarm, CancellationToken aborted, CancellationToken stopping) : IAsyncDisposable
{
    private readonly CancellationTokenSource _ending = CancellationTokenSource.CreateLinkedTokenSource(aborted);
    private CancellationTokenRegistration _withServer;
    private CancellationTokenRegistration _withProgress;
    private CancellationTokenSource? _finished;
    private Task _guard = Task.CompletedTask;

    public CancellationToken Token => _ending.Token;

    /// <summary>The reason, if a revocation has ended the request.</summary>
    public StatusError? Revoked { get; private set; }

    public void EndWithServer()
    {
        if (_withServer != default) return;
        _withServer = stopping.UnsafeRegister(static ending => ((CancellationTokenSource)ending!).Cancel(), _ending);
    }

    /// <summary>For a request that waits for changes. Returns the refusal if this queen's state is outdated already.</summary>
    public StatusError? EndWhenOutdated()
    {
        if (StatusErrors.Outdated(alarm.Stall) is { } refusal) return refusal;
        _withProgress = alarm.Outdated.UnsafeRegister(static ending => ((CancellationTokenSource)ending!).Cancel(), _ending);
        return null;
    }

    public void EndWith(IPermit? permit)
    {
        if (_finished is not null || permit is not { CanBeRevoked: true }) return;
        _finished = new CancellationTokenSource();
        _guard = GuardAsync(permit, _finished.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _withServer.DisposeAsync();
        await _withProgress.DisposeAsync();
        if (_finished is not null) await _finished.CancelAsync();
        try
        {
            await _guard;
        }
        finally
        {
            _finished?.Dispose();
            _ending.Dispose();
        }
    }

    /// <summary>If the permit cannot be judged, the request ends too.</summary>
    private async Task GuardAsync(IPermit permit, CancellationToken finished)
    {
        try
        {
            Revoked = await permit.UntilRevokedAsync(finished);
        }
        catch (OperationCanceledException) when (finished.IsCancellationRequested)
        {
            // The request has ended by itself.
        }
        finally
        {
            if (!finished.IsCancellationRequested) await _ending.CancelAsync();
        }
    }
}
