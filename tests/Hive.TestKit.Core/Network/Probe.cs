using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Hive.TestKit;

/// <summary>Waits for an HTTP server in the test's process. It accepts any certificate of the server.</summary>
public static class Probe
{
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(10), ConnectLimit = TimeSpan.FromSeconds(5);

    /// <param name="certificate">The path of a client certificate and of its key, without the endings.</param>
    /// <param name="place">The file of the network namespace from which it calls. Null: that of the test.</param>
    public static SocketsHttpHandler Handler(string? certificate = null, string? place = null)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, ConnectTimeout = ConnectLimit };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null;
        if (certificate is not null)
        {
            handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile(certificate + ".crt", certificate + ".key")];
        }
        if (place is not null)
        {
            handler.ConnectCallback = async (context, cancellation) =>
                new NetworkStream(await Inside.ConnectAsync(place, context.DnsEndPoint, cancellation), ownsSocket: true);
        }
        return handler;
    }

    /// <summary>Waits until a request succeeds and its answer meets a condition.</summary>
    /// <param name="post">The JSON body of a POST. Null for a GET.</param>
    /// <param name="handler">It is disposed at the end.</param>
    /// <param name="log">Returns the server's log for the message of a failure.</param>
    /// <param name="host">The name for TLS and HTTP, if the URL has an address.</param>
    public static async Task UntilAsync(
        string url, Func<string, bool>? condition = null, string? post = null, SocketsHttpHandler? handler = null, Func<string>? log = null,
        string? host = null)
    {
        using var http = new HttpClient(handler ?? Handler()) { Timeout = RequestLimit };
        http.DefaultRequestHeaders.Host = host;
        string last = "";
        await Poll.UntilAsync(async () =>
        {
            (bool ok, last) = await AskAsync(http, url, post);
            return ok && (condition is null || condition(last));
        }, () => $"{url} answers as awaited; the last answer: {last}\n{log?.Invoke()}");
    }

    /// <summary>Waits until a Docker engine serves at its socket.</summary>
    /// <param name="check">Called before each request. It throws if the engine has ended.</param>
    public static async Task UntilEngineAnswersAsync(string socketFile, Action? check = null)
    {
        SocketsHttpHandler handler = Handler();
        handler.ConnectCallback = async (_, cancellation) =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            try
            {
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketFile), cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        };
        using var http = new HttpClient(handler) { Timeout = RequestLimit };
        await Poll.UntilAsync(async () =>
        {
            check?.Invoke();
            return (await AskAsync(http, "http://engine/version", null)).Ok;
        }, $"the engine answers at {socketFile}");
    }

    private static async Task<(bool Ok, string Text)> AskAsync(HttpClient http, string url, string? post)
    {
        try
        {
            using var request = new HttpRequestMessage(post is null ? HttpMethod.Get : HttpMethod.Post, url);
            if (post is not null) request.Content = new StringContent(post, null, "application/json");
            using HttpResponseMessage answer = await http.SendAsync(request);
            return (answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (Exception notYet) when (notYet is HttpRequestException or OperationCanceledException)
        {
            return (false, notYet.GetBaseException().Message);
        }
    }
}
