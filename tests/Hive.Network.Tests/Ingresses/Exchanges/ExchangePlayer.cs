using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Network.Ingresses;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.TestKit;

namespace Hive.Network.Tests.Ingresses;

/// <summary>Plays client and pod of one <see cref="Exchange"/> at a time, and tells what both have seen.</summary>
internal sealed class ExchangePlayer : IAsyncDisposable
{
    private const int LongestBody = 1 << 20;
    private readonly MockServer[] _pods;
    private readonly IngressProxy _proxy;
    private readonly ConcurrentDictionary<string, string> _facts = [];
    private volatile Exchange _exchange = Exchange.Table[0];
    private int _arrivals;

    private ExchangePlayer()
    {
        _pods = [MockServer.Tcp(AnswerAsync), MockServer.Tcp(AnswerAsync)];
        _proxy = new(IPAddress.Loopback, new IngressPorts(HivePort, 0), _ => throw new InvalidOperationException(), _ => null);
    }

    public int HivePort { get; } = FreePorts.Take(1)[0];

    /// <summary>The two pods behave as one.</summary>
    public IPEndPoint[] Pods => [.. _pods.Select(pod => pod.Address)];

    public static async Task<ExchangePlayer> StartAsync()
    {
        var player = new ExchangePlayer();
        var name = new ObjectMeta { Namespace = "default", Name = "pod", Labels = StringMap.Of(("kubernetes.io/service-name", "pod")) };
        var backend = new IngressBackend { Service = new() { Name = "pod", Port = new() { Number = 80 } } };
        EndpointSlice SliceOf(IPEndPoint pod) =>
            new() { Metadata = name, Endpoints = [new() { Addresses = [$"{pod.Address}"] }], Ports = [new() { Port = pod.Port }] };

        var table = IngressTable.Build(
            [new() { Metadata = name, Spec = new() { IngressClassName = HiveIngress.ClassName, DefaultBackend = backend } }],
            [new() { Metadata = name, Spec = new() { ClusterIP = "10.43.0.9", Ports = [new() { Port = 80 }] } }],
            [.. player.Pods.Select(SliceOf)],
            new EndpointReach("here", []));
        Xunit.Assert.Null(await player._proxy.ApplyAsync(table, CancellationToken.None));
        return player;
    }

    public async Task<Dictionary<string, string>> PlayAsync(Exchange exchange, int port)
    {
        _facts.Clear();
        (_exchange, _arrivals) = (exchange, 0);
        using var limit = new CancellationTokenSource(Poll.Limit);
        using var client = new TcpClient(AddressFamily.InterNetwork);
        await client.ConnectAsync(IPAddress.Loopback, port, limit.Token);
        string request = exchange.Request;
        if (!request.Contains("\nHost:", StringComparison.Ordinal)) request = WithHeader(request, "Host: shop.example.com");
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(request), limit.Token);

        RawMessage answer;
        do answer = await RawMessage.ReadAsync(client.GetStream(), limit.Token);
        while (answer.FirstLine is [_, "100" or "103", ..]);
        _facts["status"] = answer.FirstLine.ElementAtOrDefault(1) ?? "none";
        foreach ((string name, string value) in answer.Headers) _facts[name] = value;
        if (!request.StartsWith("HEAD", StringComparison.Ordinal)) _facts["body"] = await BodyAsync(answer, limit.Token);
        _facts["arrivals"] = $"{_arrivals}";
        return new(_facts);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (MockServer pod in _pods) await pod.DisposeAsync();
        await _proxy.DisposeAsync();
    }

    private static string WithHeader(string message, string header) =>
        message.Insert(message.IndexOf('\n', StringComparison.Ordinal) + 1, header + "\r\n");

    private static async Task<string> BodyAsync(RawMessage answer, CancellationToken cancellation)
    {
        if (answer.FirstLine is [_] or [_, "204" or "304", ..] || answer.Headers.ContainsKey("x-pauses")) return "";
        if (answer.FirstLine[1] != "101") return await answer.BodyAsync(cancellation) ?? await answer.TakeAsync(LongestBody, cancellation);
        await answer.Rest.WriteAsync("ping"u8.ToArray(), cancellation);
        return await answer.TakeAsync("ping".Length, cancellation);
    }

    private static async Task FailAsync(Socket connection, string failure, CancellationToken closing)
    {
        if (failure == "reset") connection.Close(timeout: 0);
        else if (failure != "close") await connection.SendAsync(Encoding.Latin1.GetBytes(failure), closing);
    }

    private async Task AnswerAsync(Socket connection, CancellationToken closing)
    {
        await using var stream = new NetworkStream(connection);
        RawMessage request = await RawMessage.ReadAsync(stream, closing);
        if (request.FirstLine is not [var method, var target, _]) return;
        _facts["pod request"] = $"{method} {target}";
        foreach ((string name, string value) in request.Headers) _facts[$"pod {name}"] = value;
        if (request.Headers.ContainsKey("expect")) await stream.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray(), closing);
        _facts["pod body"] = await request.BodyAsync(closing) ?? "";

        int arrival = Interlocked.Increment(ref _arrivals);
        if (_exchange.Failures.ElementAtOrDefault(arrival - 1) is { } failure)
        {
            await FailAsync(connection, failure, closing);
            return;
        }

        string answer = _exchange.Answer;
        bool isUpgrade = answer.Contains(" 101 ", StringComparison.Ordinal);
        int last = Math.Max(0, answer.LastIndexOf("HTTP/1.", StringComparison.Ordinal));
        if (!isUpgrade) answer = answer[..last] + WithHeader(answer[last..], "Connection: close");
        await stream.WriteAsync(Encoding.Latin1.GetBytes(answer), closing);
        if (isUpgrade || answer.Contains("X-Pauses", StringComparison.Ordinal)) await stream.CopyToAsync(stream, closing);
    }
}
