using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.EndToEnd.Alerting;

/// <summary>An HTTP server that keeps its requests.</summary>
internal sealed class Hook : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _requests = [];
    private readonly MockServer _server;

    public Hook(string status = "200 OK")
    {
        Status = status;
        _server = MockServer.Tcp(async (socket, closing) => _requests.Enqueue(await MockHttp.AnswerAsync(socket, Status, "", closing)));
    }

    /// <summary>The status of the next answers.</summary>
    public string Status { get; set; }

    /// <summary>Its path must not show anywhere in the cluster.</summary>
    public string Url => $"http://127.0.0.1:{_server.Port}/sesame";

    public string[] Requests => [.. _requests];

    /// <summary>The alerts in all messages of Hive's webhook, or of Alertmanager's.</summary>
    public JsonNode[] Alerts =>
        [.. Requests.SelectMany(request => JsonNode.Parse(request.Split("\n\n", 2)[1])!["alerts"]!.AsArray().OfType<JsonNode>())];

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
