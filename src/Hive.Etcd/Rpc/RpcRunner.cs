using System.Diagnostics;
using Hive.Etcd.Metrics;
using Hive.Etcd.Services.Auth;
using Hive.Platform;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Hive.Etcd.Rpc;

/// <summary>
/// Runs one call on any transport. Converts deadlines, disconnects, shutdown, a missing leader and
/// unexpected errors to a status, and counts the call. Never throws.
/// </summary>
internal sealed partial class RpcRunner(
    LeaderPresence leader, AuthGate auth, LargeResponseScheduler turns, RpcCounters counters, AuditFile? audit, ILogger logger,
    TimeProvider time, CancellationToken stopping)
{
    private static readonly RpcStatus DeadlineExceeded = new(RpcCode.DeadlineExceeded, "context deadline exceeded");
    private static readonly RpcStatus InternalError = new(RpcCode.Internal, "internal error");

    /// <summary>Returns null if the client has disconnected and can receive no status.</summary>
    public async ValueTask<RpcStatus?> RunAsync(RpcMethod method, IRpcCaller caller, IRpcTransport transport, TimeSpan? timeout)
    {
        var start = Stopwatch.GetTimestamp();
        var counted = counters.Of(method);
        counted.Begin();
        turns.CallBegins();
        var context = new RpcContext(caller);
        var audited = audit is null ? null : new AuditedCall(method, caller, context, transport, Record, time);
        transport = audited ?? transport;
        RpcStatus? status;
        // A unary call counts against its client's budget while it is in progress. Streams have limits of their own.
        if (method.Kind != RpcKind.Unary) status = await RunBoundedAsync(method, context, caller, transport, timeout);
        else if (!caller.Client.TryBegin()) status = EtcdErrors.TooManyRequests;
        else
        {
            try
            {
                // After its barrier, a call waits only for a client that does not read. The end of the stream ends that.
                status = (timeout is null && !method.IsEndless) || caller.State is not null
                    ? await ServeAsync(method, context, caller, transport, method.EndsByItself ? CancellationToken.None : caller.Gone,
                        CancellationToken.None)
                    : await RunBoundedAsync(method, context, caller, transport, timeout);
            }
            finally
            {
                caller.Client.End(context.Charged);
            }
        }
        audited?.End(status);
        counted.End(status?.Code ?? RpcCode.Canceled);
        counters.AddTraffic(transport.ReceivedBytes, transport.SentBytes);
        if (method.Kind == RpcKind.Unary) counted.Durations.Observe(Stopwatch.GetElapsedTime(start));
        return status;
    }

    private async ValueTask<RpcStatus?> RunBoundedAsync(
        RpcMethod method, RpcContext context, IRpcCaller caller, IRpcTransport transport, TimeSpan? timeout)
    {
        using var deadline = timeout is { } span ? new CancellationTokenSource(Bounded(span), time) : null;
        var expired = deadline?.Token ?? CancellationToken.None;
        var leaderLost = method.Kind == RpcKind.Unary ? CancellationToken.None : leader.LostToken(context);
        var ending = method.IsEndless ? stopping : CancellationToken.None;
        var stalled = method.IsEndless ? leader.Stalled : CancellationToken.None;
        if (stalled.IsCancellationRequested) return EtcdErrors.Stalled;
        using var linked = CancellationTokenSource.CreateLinkedTokenSource([caller.Gone, expired, leaderLost, ending, stalled]);
        RpcStatus? status = await ServeAsync(method, context, caller, transport, linked.Token, expired);
        return status is { IsOk: false } && stalled.IsCancellationRequested ? EtcdErrors.Stalled : status;
    }

    private async ValueTask<RpcStatus?> ServeAsync(
        RpcMethod method, RpcContext context, IRpcCaller caller, IRpcTransport transport, CancellationToken cancellation,
        CancellationToken deadline)
    {
        if (context.RequiresLeader && !leader.IsPresent) return EtcdErrors.NoLeader;
        try
        {
            if (leader.IsRebuilding && !DescribesMember(method) && await leader.WaitForStateAsync(cancellation) is { IsOk: false } waited)
            {
                return waited;
            }
            await auth.CatchUpAsync(context, cancellation);
            RpcStatus admitted = auth.Admit(context, method);
            if (!admitted.IsOk) return admitted;
            return await method.ServeAsync(context, transport, cancellation);
        }
        catch (RpcAbort abort)
        {
            return abort.Status;
        }
        catch (OperationCanceledException)
        {
            return Cancelled(caller, deadline);
        }
        catch (Exception fault) when (fault is IOException or BadHttpRequestException
            or Microsoft.AspNetCore.Connections.ConnectionAbortedException)
        {
            if (caller.Gone.IsCancellationRequested) return null;
            return new RpcStatus(RpcCode.Internal, $"the request could not be read: {fault.Message}");
        }
        catch (Exception bug)
        {
            LogBug(logger, method.Path, caller.Gone.IsCancellationRequested ? "had gone before" : "waits for it", bug);
            return InternalError;
        }
    }

    /// <summary>If the audit log cannot be written, the error is logged, and the call is not affected.</summary>
    private void Record(byte[] line)
    {
        try
        {
            audit!.Append(line);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            LogUnrecorded(logger, failure);
        }
    }

    /// <summary>True for the calls that a member answers without the cluster's state.</summary>
    private static bool DescribesMember(RpcMethod method) =>
        method.Path is "/etcdserverpb.Maintenance/Status" or "/etcdserverpb.Cluster/MemberList";

    private RpcStatus? Cancelled(IRpcCaller caller, CancellationToken deadline)
    {
        if (caller.Gone.IsCancellationRequested) return null;
        if (deadline.IsCancellationRequested) return DeadlineExceeded;
        if (stopping.IsCancellationRequested) return EtcdErrors.Stopped;
        return leader.IsPresent ? EtcdErrors.RequestCanceled : EtcdErrors.NoLeader;
    }

    /// <summary>The maximum delay of a timer. A longer deadline has no practical effect.</summary>
    private static TimeSpan Bounded(TimeSpan span) => span > TimeSpan.FromDays(30) ? TimeSpan.FromDays(30) : span;

    [LoggerMessage(EventId = 4001, Level = LogLevel.Error, Message = "The call {Path} of {Client} failed because of a bug in this server")]
    private static partial void LogBug(ILogger logger, string path, string client, Exception bug);

    [LoggerMessage(EventId = 4009, Level = LogLevel.Error, Message = "Cannot write to the audit log; an etcd call is missing there")]
    private static partial void LogUnrecorded(ILogger logger, Exception failure);
}
