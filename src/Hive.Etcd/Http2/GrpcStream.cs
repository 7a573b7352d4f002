using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using Google.Protobuf;
using Hive.Etcd.Budgets;
using Hive.Etcd.Grpc;
using Hive.Etcd.Listening;
using Hive.Etcd.Rpc;
using Hive.Store;

namespace Hive.Etcd.Http2;

/// <summary>Services that all gRPC streams of a server share.</summary>
internal sealed record GrpcServices(GrpcRoutes Routes, RpcRunner Runner, LargeResponseScheduler Turns, EtcdLimits Limits);

/// <summary>A gRPC call on a stream of its own.</summary>
internal sealed class GrpcStream(
    GrpcServices services, ClientConnection client, Http2Connection connection, int id, RequestHeaders headers, GrpcRoute route)
    : Http2Stream(connection, id, headers, services.Limits), IRpcCaller, IThreadPoolWorkItem
{
    private static readonly byte[] PlainHead = MakeHead(namesEncodings: false);
    private static readonly byte[] HeadWithEncodings = MakeHead(namesEncodings: true);
    private static readonly byte[] OkTrailers = MakeTrailers(RpcStatus.Ok);

    private readonly ByteBuffer _made = new();
    private TaskCompletionSource? _received;
    private StoreSnapshot? _state;
    private Task<StoreSnapshot?>? _barrier;

    /// <summary>True if the client may send messages throughout the call.</summary>
    private bool IsStreamed => route.Method?.Kind == RpcKind.Bidirectional;

    ClientBudget IRpcCaller.Client => client.Budget;

    ClientIdentity IRpcCaller.Identity => client.Identity;

    protected override ReadOnlySpan<byte> Head => route.NamesEncodings ? HeadWithEncodings : PlainHead;

    protected override bool IsReady => route.Method is null || IsStreamed || IsOverBudget || HasWholeRequest
        || GrpcFrame.IsDecided(Body.Written, services.Limits);

    /// <summary>The message is enough, because some clients end the stream in a later frame.</summary>
    private bool BeginsWithBarrier => route.Method?.BeginsWithBarrier is { } test && !IsOverBudget
        && GrpcFrame.TryReadOnly(Body.Written, out var request) && test(request);

    protected override bool IsWanted => base.IsWanted || IsStreamed;

    StoreSnapshot? IRpcCaller.State => _state;

    Task<StoreSnapshot?>? IRpcCaller.Barrier => _barrier;

    /// <summary>None after a barrier, because the call then waits for nothing that does not end with the stream.</summary>
    CancellationToken IRpcCaller.Gone => _state is null ? Gone : CancellationToken.None;

    string? IRpcCaller.Find(string name) => Headers.Find(name);

    public override void Begin()
    {
        client.CallBegins();
        // Run a brief call on this thread, because switching threads would cost more than the call. The thread that has the
        // result sends the answer.
        if (route.Method is { IsBrief: false }) client.Calls.Add(this);
        else if (BeginsWithBarrier && client.Budget.TryWait()) client.Barriers.Add(this);
        else Execute();
    }

    /// <summary>Starts the call after the barrier for which it waited.</summary>
    /// <param name="state">Null if the barrier failed.</param>
    public void Continue(StoreSnapshot? state)
    {
        client.Budget.End(0);
        _state = state;
        Execute();
    }

    /// <summary>Starts the call before the barrier is passed. The call awaits it.</summary>
    public void Continue(Task<StoreSnapshot?> barrier)
    {
        _barrier = barrier;
        Continue(state: null);
    }

    public void Execute() => _ = ServeAsync();

    protected override void OnReceived()
    {
        _received?.SetResult();
        _received = null;
    }

    /// <summary>Never throws. It handles faults itself, because another task that observes it would cost each call more.</summary>
    private async Task ServeAsync()
    {
        try
        {
            RpcStatus? status = IsOverBudget ? EtcdErrors.TooManyRequests : route.Refusal;
            if (!IsOverBudget && route.Method is { } method)
            {
                status = await services.Runner.RunAsync(method, this, new Transport(this, services.Turns), route.Timeout);
            }
            client.CallEnds();
            // The stream lives until the client has read the answer, and must not keep an old state of the store in memory.
            (_state, _barrier) = (null, null);
            // Null means that the client has disconnected and the stream is gone.
            if (status is { } ended) Finish(_made, ended.IsOk ? OkTrailers : MakeTrailers(ended));
        }
        catch (Exception bug)
        {
            client.Fail(bug);
        }
    }

    /// <summary>
    /// Reads the next message. If it has not arrived yet, returns false, and
    /// <paramref name="more"/> completes when there is new data.
    /// </summary>
    private bool TryRead<TRequest>(MessageParser<TRequest> parser, out TRequest? request, out int length, out Task? more)
        where TRequest : class, IMessage<TRequest>
    {
        (request, length, more) = (null, 0, null);
        // Other calls have only one message, which is complete before the call runs. So even a large one can be read without
        // the lock.
        using var gate = IsStreamed ? Gate.EnterScope() : default;
        if (GrpcFrame.IsDecided(Body.Written, services.Limits))
        {
            length = GrpcFrame.ReadLength(Body.Written, services.Limits);
            request = GrpcFrame.Parse(parser, new ReadOnlySequence<byte>(Body.WrittenMemory.Slice(GrpcFrame.HeaderBytes, length)));
            Body.Consume(GrpcFrame.HeaderBytes + length);
            if (IsStreamed) UpdateWindow();
            return true;
        }
        if (HasWholeRequest) return Body.Length == 0 ? true : throw new RpcAbort(RpcStatus.CutRequest);
        if (IsClosed) throw new OperationCanceledException("the client has disconnected");
        _received ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        more = _received.Task;
        return false;
    }

    private static byte[] MakeHead(bool namesEncodings)
    {
        var block = new ByteBuffer();
        HeaderWriter.WriteStatus(block, 200);
        HeaderWriter.Write(block, "content-type", "application/grpc");
        if (namesEncodings) HeaderWriter.Write(block, "grpc-accept-encoding", "identity");
        return block.Written.ToArray();
    }

    private static byte[] MakeTrailers(RpcStatus status)
    {
        using var block = new ByteBuffer();
        HeaderWriter.Write(block, "grpc-status", ((int)status.Code).ToString(CultureInfo.InvariantCulture));
        if (!status.IsOk) HeaderWriter.Write(block, "grpc-message", GrpcText.EncodeMessage(status.Message));
        return block.Written.ToArray();
    }

    /// <summary>Sends and receives the call's messages.</summary>
    private sealed class Transport(GrpcStream stream, LargeResponseScheduler turns) : GrpcTransport(turns)
    {
        protected override IBufferWriter<byte> Output => stream._made;

        public override async ValueTask<TRequest?> ReadAsync<TRequest>(MessageParser<TRequest> parser, CancellationToken cancellation)
            where TRequest : class
        {
            while (true)
            {
                if (stream.TryRead(parser, out var request, out var length, out var more))
                {
                    ReceivedBytes += length;
                    return request;
                }
                await more!.WaitAsync(cancellation);
            }
        }

        public override ValueTask StartAsync(CancellationToken cancellation) => FlushAsync(cancellation);

        protected override ValueTask FlushAsync(CancellationToken cancellation) => stream.SendAsync(stream._made, cancellation);
    }
}
