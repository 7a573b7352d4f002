using System.Net;
using System.Net.Sockets;
using Hive.Objects;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Network.Dns;

/// <summary>
/// The DNS server of this node, over UDP and TCP. Every node has one, so a pod's queries never
/// leave its machine. <see cref="Names"/> answers for names of the cluster; other queries are
/// forwarded.
/// </summary>
internal sealed class DnsServer : IAsyncDisposable
{
    /// <summary>
    /// Maximum number of queries that wait for other servers. Further ones are dropped, so that the
    /// names of the cluster are still answered.
    /// </summary>
    private const int QuestionsAtOnce = 512;
    private const int ConnectionsAtOnce = 128;
    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(10);

    private readonly Socket _datagrams;
    private readonly TcpListener _streams;
    private readonly Upstream _upstream;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _questions = new(QuestionsAtOnce, QuestionsAtOnce),
        _connections = new(ConnectionsAtOnce, ConnectionsAtOnce);
    private readonly Sharing.FairSlots _shares = new(ConnectionsAtOnce);
    private readonly Task _work;
    private readonly ILogger _log;
    private bool _hasLoggedFailure;

    private DnsServer(Socket datagrams, TcpListener streams, Upstream upstream, ILogger log)
    {
        (_datagrams, _streams, _upstream, _log) = (datagrams, streams, upstream, log);
        _work = Task.WhenAll(ServeStreamsAsync(),
            Task.Factory.StartNew(ServeDatagrams, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
    }

    /// <summary>
    /// The names of the cluster. Null until they are known; until then, queries fail and
    /// clients repeat them.
    /// </summary>
    public ClusterNames? Names { get; set; }

    /// <summary>Names the namespace of a client. Each gets only a part of the connections and of the waiting queries.</summary>
    public Func<IPAddress, string> PartyOf { get; set; } = address => $"{address}";

    public DeniedNames Denied { get; } = new();

    public Upstream Upstream => _upstream;

    /// <exception cref="SocketException">The address or port is not available.</exception>
    public static DnsServer Start(IPEndPoint at, Upstream upstream, ILogger log)
    {
        var datagrams = new Socket(at.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        var streams = new TcpListener(at);
        try
        {
            datagrams.Bind(at);
            streams.Start();
            return new DnsServer(datagrams, streams, upstream, log);
        }
        catch (SocketException)
        {
            datagrams.Dispose();
            streams.Dispose();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        DatagramBatch.Interrupt(_datagrams);
        await _work;
        for (int i = 0; i < QuestionsAtOnce; i++) await _questions.WaitAsync();
        for (int i = 0; i < ConnectionsAtOnce; i++) await _connections.WaitAsync();
        _datagrams.Dispose();
        _streams.Dispose();
        _stop.Dispose();
        _questions.Dispose();
        _connections.Dispose();
    }

    /// <summary>Has a thread of its own, so that a flood takes none from the drone.</summary>
    private void ServeDatagrams()
    {
        using var batch = new DatagramBatch(_datagrams);
        var encoded = new EncodedAnswers();
        while (!_stop.IsCancellationRequested)
        {
            for (int slot = 0, count = batch.Receive(); slot < count; slot++)
            {
                int length = batch.LengthOf(slot), answer = TryEncoded(encoded, batch.BytesOf(slot), length);
                if (answer > 0) batch.Answer(slot, answer);
                else if (length > 0) _ = AnswerDatagramAsync(batch.BytesOf(slot)[..length].ToArray(), batch.SenderOf(slot));
            }
            batch.Flush();
        }
    }

    private int TryEncoded(EncodedAnswers encoded, Span<byte> buffer, int length)
    {
        try
        {
            int answer = encoded.TryAnswer(Names, buffer, length);
            if (answer > 0) Denied.Count(buffer[..answer]);
            return answer;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // One query must not end the thread. It goes the other way, and fails there alone.
            if (!_hasLoggedFailure) _log.DnsQueryFailed(failure);
            _hasLoggedFailure = true;
            return 0;
        }
    }

    private async Task AnswerDatagramAsync(byte[] request, SocketAddress client)
    {
        // DisposeAsync waits until every query has released its slot. A query without one ends before this method returns.
        bool hasSlot = await _questions.WaitAsync(0, CancellationToken.None);
        try
        {
            IPAddress asker = ((IPEndPoint)_datagrams.LocalEndPoint!.Create(client)).Address;
            byte[]? response = await AnswerAsync(request, asker, tcp: false, mayWait: hasSlot);
            if (response is not null) DatagramBatch.Send(_datagrams, response, client);
        }
        catch (Exception failure) when (failure is OperationCanceledException or SocketException or IOException)
        {
            // The client will ask again.
        }
        finally
        {
            if (hasSlot) _questions.Release();
        }
    }

    private async Task ServeStreamsAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                // Other nodes try their path at this port. A full queue would make them take this node for lost.
                TcpClient client = await _streams.AcceptTcpClientAsync(_stop.Token);
                if (await _connections.WaitAsync(0, CancellationToken.None)) _ = ServeStreamAsync(client);
                else client.Dispose();
            }
            catch (Exception failure) when (failure is OperationCanceledException or SocketException)
            {
                // The server is stopping, or the client disconnected while it was accepted.
            }
        }
    }

    private async Task ServeStreamAsync(TcpClient client)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        IPAddress asker = ((IPEndPoint)client.Client.RemoteEndPoint!).Address;
        string party = PartyOf(asker);
        bool hasShare = _shares.TryTake(party);
        try
        {
            using TcpClient _ = client;
            if (!hasShare) return;
            await using NetworkStream stream = client.GetStream();
            while (true)
            {
                limit.CancelAfter(IdleLimit);
                if (await DnsStream.ReadAsync(stream, limit.Token) is not { } request
                    || await AnswerAsync(request, asker, tcp: true) is not { } response)
                {
                    return;
                }
                await DnsStream.WriteAsync(stream, response, limit.Token);
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or IOException or SocketException)
        {
            // The client disconnected or was silent for too long.
        }
        finally
        {
            if (hasShare) _shares.Return(party);
            _connections.Release();
        }
    }

    /// <summary>Null if the message is not a valid query, or if it would wait and may not.</summary>
    private async Task<byte[]?> AnswerAsync(byte[] request, IPAddress asker, bool tcp, bool mayWait = true)
    {
        if (DnsMessage.TryRead(request) is not { } query) return null;
        int limit = tcp ? ushort.MaxValue : query.Limit;
        ClusterNames? names = Names;
        string zone = names?.ZoneOf(query.Question.Name) ?? query.Question.Name;
        if (!query.IsInternet) return DnsMessage.Write(request, query, new DnsAnswer(DnsCode.Refused, [], []), zone, limit);
        if (names is null) return DnsMessage.Write(request, query, Failure, zone, limit);
        string party = PartyOf(asker);
        DnsAnswer? answer = names.Find(query.Question with { Asker = asker });
        // Most clients use the first address, so a fixed order would send all of them to one pod.
        if (answer is { Records.Count: > 1 }) answer = answer with { Records = [.. answer.Records.Shuffle()] };
        if (answer is { Records: [DnsRecord.Pointer { Type: DnsType.Cname } alias] } && query.Question.Type is DnsType.A or DnsType.Aaaa)
        {
            if (!mayWait) return null;
            answer = await FollowAsync(names, alias, query.Question.Type, party);
        }
        if (answer is not null) return DnsMessage.Write(request, query, answer, zone, limit);
        if (!mayWait) return null;
        byte[]? response = await _upstream.AskAsync(request, query, tcp, party, _stop.Token);
        DnsAnswer? node = response is null || DnsMessage.CodeOf(response) != DnsCode.Ok ? names.FindNode(query.Question) : null;
        if (node is null) _upstream.Failures.Count(asker, query.Question, response is null ? null : DnsMessage.CodeOf(response));
        if (node is null && response is not null) return response;
        return DnsMessage.Write(request, query, node ?? Failure, zone, limit);
    }

    private static DnsAnswer Failure { get; } = new(DnsCode.ServerFailure, [], []);

    /// <summary>
    /// Adds the addresses of the target name, because the resolvers in pods do not ask a second
    /// time.
    /// </summary>
    private async Task<DnsAnswer> FollowAsync(ClusterNames names, DnsRecord.Pointer alias, DnsType type, string party)
    {
        List<DnsRecord> records = [alias];
        while (names.Find(new DnsQuestion(alias.Target, type)) is { } known)
        {
            if (known.Records is not [DnsRecord.Pointer { Type: DnsType.Cname } next])
            {
                return new DnsAnswer(DnsCode.Ok, [.. records, .. known.Records.Shuffle()], []);
            }
            if (records.Count == OwnRecord.MostAliases) return Failure;
            records.Add(alias = next);
        }
        var question = new DnsQuestion(alias.Target, type);
        byte[] request = DnsMessage.WriteQuestion((ushort)Random.Shared.Next(ushort.MaxValue), question);
        byte[]? response = DnsMessage.TryRead(request) is { } query
            ? await _upstream.AskAsync(request, query, tcp: false, party, _stop.Token)
            : null;
        records.AddRange(DnsMessage.ReadAddresses(response).Select(a => new DnsRecord.Address(question.Name, a.Address) { Life = a.Life }));
        if (response is null || DnsMessage.CodeOf(response) != DnsCode.Ok) records.AddRange(names.FindNode(question)?.Records ?? []);
        return new DnsAnswer(DnsCode.Ok, records, []);
    }
}
