using System.Buffers.Text;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Watches over WebSocket, in the form in which kube-apiserver serves them.</summary>
public sealed class WatchSocketTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";
    private readonly string _name = UniqueName.Next("s");

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Each_event_is_a_text_message_with_its_line_end(string version)
    {
        await MakeAsync();
        using ClientWebSocket socket = await ConnectAsync(api.Admin, "", options =>
            (options.HttpVersion, options.HttpVersionPolicy) = (Version.Parse(version), HttpVersionPolicy.RequestVersionExact));
        await socket.SendAsync("ignored"u8.ToArray(), WebSocketMessageType.Text, true, default);
        await api.DeleteAsync($"{Maps}/{_name}");

        foreach (string type in (string[])["ADDED", "DELETED"])
        {
            (WebSocketMessageType kind, byte[] message) = await ReceiveAsync(socket);
            Assert.Equal((WebSocketMessageType.Text, type, (byte)'\n'), (kind, (string?)JsonNode.Parse(message)!["type"], message[^1]));
        }
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, "", default).WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Protobuf_event_is_a_binary_message_without_a_length_and_the_time_out_closes_normally()
    {
        await MakeAsync();
        using ClientWebSocket socket = await ConnectAsync(api.Admin, "&timeoutSeconds=1",
            options => options.SetRequestHeader("Accept", "application/vnd.kubernetes.protobuf"));

        (WebSocketMessageType kind, byte[] message) = await ReceiveAsync(socket);

        Assert.Equal((WebSocketMessageType.Binary, "\n\u0005ADDED"), (kind, Encoding.ASCII.GetString(message, 0, 7)));
        Assert.Equal((WebSocketMessageType.Close, WebSocketCloseStatus.NormalClosure),
            ((await ReceiveAsync(socket)).Kind, socket.CloseStatus));
    }

    [Fact]
    public async Task Browser_sends_its_token_as_a_protocol_and_loses_the_socket_with_it()
    {
        string account = $"/api/v1/namespaces/default/serviceaccounts/{_name}";
        await api.PostAsync("/api/v1/namespaces/default/serviceaccounts", $$$"""{"metadata":{"name":"{{{_name}}}"}}""");
        await api.GrantAsync($"system:serviceaccount:default:{_name}", "default", Grants.Rule("watch", "", "configmaps"));
        byte[] token = Encoding.ASCII.GetBytes($"{(await api.PostAsync(account + "/token", "{}"))["status"]!["token"]}");
        using ClientWebSocket socket = await ConnectAsync(api.Client(), "", options =>
        {
            options.AddSubProtocol("base64url.bearer.authorization.k8s.io." + Base64Url.EncodeToString(token));
            options.AddSubProtocol("base64.binary.k8s.io");
        });

        await api.DeleteAsync(account);

        Assert.Equal(("base64.binary.k8s.io", WebSocketMessageType.Close), (socket.SubProtocol, (await ReceiveAsync(socket)).Kind));
    }

    [Theory]
    [InlineData("8", "a2V5", "a")]
    [InlineData("13", null, "a")]
    [InlineData("13", "a2V5", "a, b")]
    public async Task Malformed_handshake_is_a_bad_request(string version, string? key, string protocols)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Maps + "?watch=1&timeoutSeconds=1");
        request.Headers.Add("Connection", "Upgrade");
        request.Headers.Add("Upgrade", "websocket");
        request.Headers.Add("Sec-WebSocket-Version", version);
        request.Headers.Add("Sec-WebSocket-Protocol", protocols);
        if (key is not null) request.Headers.Add("Sec-WebSocket-Key", key);

        Assert.Equal(HttpStatusCode.BadRequest, (await api.Admin.SendAsync(request)).StatusCode);
    }

    private Task<JsonNode> MakeAsync() => api.PostAsync(Maps, $$$"""{"metadata":{"name":"{{{_name}}}"}}""");

    private async Task<ClientWebSocket> ConnectAsync(HttpClient client, string query, Action<ClientWebSocketOptions> configure)
    {
        var socket = new ClientWebSocket();
        configure(socket.Options);
        await socket.ConnectAsync(new Uri($"wss://{api.Address.Authority}{Maps}?watch=1&fieldSelector=metadata.name%3D{_name}{query}"),
            client, default);
        return socket;
    }

    private static async Task<(WebSocketMessageType Kind, byte[] Message)> ReceiveAsync(WebSocket socket)
    {
        using var limit = new CancellationTokenSource(Poll.Limit);
        byte[] buffer = new byte[8192];
        for (int length = 0; ;)
        {
            ValueWebSocketReceiveResult part = await socket.ReceiveAsync(buffer.AsMemory(length), limit.Token);
            length += part.Count;
            if (part.EndOfMessage) return (part.MessageType, buffer[..length]);
        }
    }
}
