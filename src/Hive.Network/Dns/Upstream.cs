using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Network.Dns;

/// <summary>
/// Forwards queries for other names to the <see cref="Forwarders"/> or else to the machine's DNS servers, in
/// their order. A silent server is asked last until it answers again. Caches the answers for a short time.
/// </summary>
/// <param name="servers">Is called for each query that is forwarded, because the machine's servers can change.</param>
internal sealed class Upstream(Func<IPEndPoint[]> servers, TimeProvider clock)
{
    /// <summary>
    /// Maximum number of queries that wait for a server. It is half of what the node's server handles at
    /// once, so that silent servers cannot hold up the names of the cluster.
    /// </summary>
    public const int MostWaiting = 256;
    private const int MaxKept = 10_000, LargestKept = 1232;

    /// <summary>The size of an OPT record without options. Responses to options, such as cookies, are for one client only.</summary>
    private const int LongestKeptOptions = 11;
    private const string Configuration = "/etc/resolv.conf";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Maximum time in the cache, whatever the records' time-to-live. The cache does not reduce the
    /// time-to-live in its answers.
    /// </summary>
    private static readonly TimeSpan LongestKept = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<Key, (byte[] Response, long Until)> _kept = [];

    /// <summary>The silent servers, each with the last query that tests it again.</summary>
    private readonly ConcurrentDictionary<(IPEndPoint Server, bool Tcp), Task> _silent = [];
    private readonly Sharing.FairSlots _waiting = new(MostWaiting);

    /// <summary>The servers of the cluster's settings. After a change, no earlier response is used.</summary>
    public ImmutableArray<DnsForwarder> Forwarders { get; set; } = [];

    public NameServerOutages Outages { get; } = new(clock);

    public FailedLookups Failures { get; } = new(clock);

    /// <summary>The DNS servers in resolv.conf.</summary>
    /// <param name="self">The address that pods use for DNS. It is left out, even if the file contains it.</param>
    public static IPEndPoint[] ServersOfMachine(IPAddress self)
    {
        if (!File.Exists(Configuration)) return [];
        return [.. ResolverConfiguration.Read(SystemFile.ReadText(Configuration)).Servers.Select(
            s => IPAddress.TryParse(s, out IPAddress? address) ? address : null)
            .OfType<IPAddress>().Where(a => !a.Equals(self)).Select(a => new IPEndPoint(a, DnsForwarder.UsualPort))];
    }

    /// <summary>Returns the response with the client's id and spelling. Null if no DNS server answers.</summary>
    /// <param name="party">The namespace that asks. It gets only a part of <see cref="MostWaiting"/>.</param>
    public async Task<byte[]?> AskAsync(
        ReadOnlyMemory<byte> request, DnsQuery query, bool tcp, string party, CancellationToken cancellation)
    {
        // The client's flags and options decide about the size and the records of a response.
        var key = new Key(query.Question, tcp, Convert.ToHexString([request.Span[3], .. request.Span[query.QuestionEnd..]]), Forwarders);
        if (_kept.TryGetValue(key, out (byte[] Response, long Until) known) && clock.GetTimestamp() < known.Until)
        {
            return ForClient(known.Response, request.Span, query);
        }
        if (!_waiting.TryTake(party)) return null;
        try
        {
            if (await ForwardAsync(request, key, cancellation) is not { } response) return null;
            if (request.Length - query.QuestionEnd <= LongestKeptOptions) Keep(key, response);
            return ForClient(response, request.Span, query);
        }
        finally
        {
            _waiting.Return(party);
        }
    }

    /// <summary>The first response that is no failure. If all servers fail, the last failure.</summary>
    private async Task<byte[]?> ForwardAsync(ReadOnlyMemory<byte> request, Key key, CancellationToken cancellation)
    {
        bool tcp = key.Tcp;
        IPEndPoint[] chosen = DnsForwarder.ServersFor(key.Question.Name, key.Forwarders);
        if (chosen.Length == 0) chosen = servers();
        ILookup<bool, IPEndPoint> isSilent = chosen.ToLookup(server => _silent.ContainsKey((server, tcp)));
        byte[]? failure = null;
        foreach (IPEndPoint server in isSilent[false].Concat(isSilent[true]))
        {
            byte[]? response = await AskServerAsync(server, request, tcp, cancellation);
            failure = response ?? failure;
            if (response is null || DnsMessage.CodeOf(response) is DnsCode.ServerFailure or DnsCode.Refused) continue;
            // No client waits for these. An earlier server may know private names, so it must get its place back soon.
            foreach (IPEndPoint silent in isSilent[true])
            {
                if (!_silent.TryGetValue((silent, tcp), out Task? test) || !test.IsCompleted) continue;
                _silent.TryUpdate((silent, tcp), AskServerAsync(silent, request, tcp, CancellationToken.None), test);
            }
            Outages.Count(chosen, isAnswered: true);
            return response;
        }
        // Many servers take only UDP.
        if (!tcp) Outages.Count(chosen, isAnswered: failure is not null);
        return failure;
    }

    private async Task<byte[]?> AskServerAsync(IPEndPoint server, ReadOnlyMemory<byte> request, bool tcp, CancellationToken cancellation)
    {
        byte[]? response = await TryAskAsync(server, request, tcp, cancellation);
        if (response is { Length: >= DnsMessage.HeaderBytes })
        {
            _silent.TryRemove((server, tcp), out _);
            return response;
        }
        _silent.TryAdd((server, tcp), Task.CompletedTask);
        return null;
    }

    private static async Task<byte[]?> TryAskAsync(
        IPEndPoint server, ReadOnlyMemory<byte> request, bool tcp, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Timeout);
        try
        {
            using var socket = new Socket(server.AddressFamily, tcp ? SocketType.Stream : SocketType.Dgram,
                tcp ? ProtocolType.Tcp : ProtocolType.Udp);
            // A connected socket accepts answers only from this server. Each query uses a new port, which a forged answer would
            // have to guess.
            await socket.ConnectAsync(server, limit.Token);
            if (tcp)
            {
                await using var stream = new NetworkStream(socket);
                await DnsStream.WriteAsync(stream, request, limit.Token);
                return await DnsStream.ReadAsync(stream, limit.Token);
            }
            await socket.SendAsync(request, limit.Token);
            byte[] buffer = new byte[ushort.MaxValue];
            while (true)
            {
                int length = await socket.ReceiveAsync(buffer, limit.Token);
                if (length >= DnsMessage.HeaderBytes && buffer.AsSpan(0, 2).SequenceEqual(request.Span[..2])) return buffer[..length];
            }
        }
        catch (Exception failure) when (failure is SocketException or IOException
            || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return null;
        }
    }

    private void Keep(Key key, byte[] response)
    {
        DnsCode code = DnsMessage.CodeOf(response);
        bool truncated = (response[2] & 2) != 0;
        if (truncated || response.Length > LargestKept || code is not (DnsCode.Ok or DnsCode.NoSuchName)) return;
        TimeSpan life = TimeSpan.FromSeconds(DnsMessage.ShortestLife(response) ?? DnsRecord.UsualLife);
        if (life > LongestKept) life = LongestKept;
        if (_kept.Count >= MaxKept) _kept.Clear();
        _kept[key] = (response, clock.GetTimestamp() + (long)(life.TotalSeconds * clock.TimestampFrequency));
    }

    private static byte[] ForClient(byte[] response, ReadOnlySpan<byte> request, DnsQuery query)
    {
        byte[] own = [.. response];
        BinaryPrimitives.WriteUInt16BigEndian(own, BinaryPrimitives.ReadUInt16BigEndian(request));
        ReadOnlySpan<byte> name = request[DnsMessage.HeaderBytes..(query.QuestionEnd - 4)];
        Span<byte> echoed = own.AsSpan(DnsMessage.HeaderBytes);
        if (echoed.Length >= name.Length && Ascii.EqualsIgnoreCase(echoed[..name.Length], name)) name.CopyTo(echoed);
        return own;
    }

    /// <param name="Forwarders">Compared by identity.</param>
    private readonly record struct Key(DnsQuestion Question, bool Tcp, string Options, ImmutableArray<DnsForwarder> Forwarders);
}

/// <summary>DNS messages over TCP, each after its length in two bytes.</summary>
internal static class DnsStream
{
    /// <summary>Null at the end of the stream.</summary>
    public static async Task<byte[]?> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        byte[] length = new byte[2];
        if (await stream.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false, cancellation) < length.Length) return null;
        byte[] message = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
        await stream.ReadExactlyAsync(message, cancellation);
        return message;
    }

    public static async Task WriteAsync(Stream stream, ReadOnlyMemory<byte> message, CancellationToken cancellation)
    {
        byte[] framed = new byte[message.Length + 2];
        BinaryPrimitives.WriteUInt16BigEndian(framed, (ushort)message.Length);
        message.CopyTo(framed.AsMemory(2));
        await stream.WriteAsync(framed, cancellation);
    }
}
