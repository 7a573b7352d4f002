using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Authentication;
using System.Text;
using Hive.Client.Kubernetes;
using Hive.Client.Streams;
using Hive.Context;
using Hive.Objects;

namespace Hive.Commands.Waiting;

/// <summary>Calls into the pod of a web server, as <c>hive exec</c> and <c>hive port-forward</c> do.</summary>
internal sealed class FrontCalls(KubernetesClient client, CancellationToken cancellation)
{
    /// <summary>The server has closed the connection or speaks no HTTP, or the user may not ask it.</summary>
    public const int NoStatus = 0;

    public const int Silent = -1;

    /// <summary>The pod's node has not taken the call.</summary>
    public const int Unreachable = -2;

    private const string Protocol = "v4.channel.k8s.io";

    /// <summary>Each channel of a port-forward begins with the number of its port.</summary>
    private const int NumberBytes = 2;

    private const int OutputChannel = 1, ExecChannels = 4, MostSettingsBytes = 1 << 20, Forbidden = 403;

    /// <summary>Where the usual images have their settings. The patterns leave out keys and certificates.</summary>
    private const string UsualFiles = "/etc/nginx/*.conf /etc/nginx/*/*.conf /etc/nginx/sites-enabled/* /data/nginx/*/*.conf "
        + "/config/nginx/*/*.conf /usr/local/openresty/nginx/conf/*.conf /etc/caddy/Caddyfile "
        + "/usr/local/apache2/conf/*.conf /usr/local/apache2/conf/*/*.conf /etc/apache2/sites-enabled/*";

    private static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(20);

    private readonly HashSet<string> _warnings = [];

    /// <summary>Returns an empty text if the image has no shell or no such files. Returns null if the node does not answer.</summary>
    public async Task<string?> ReadSettingsAsync(Pod pod)
    {
        static bool IsSettings(string word) =>
            word.EndsWith(".conf", StringComparison.Ordinal) || word.EndsWith("Caddyfile", StringComparison.Ordinal);

        Container server = pod.Spec.Containers[0];
        IEnumerable<string> named = server.Command.Concat(server.Args).SelectMany(word => word.Split(' ', '=')).Where(IsSettings);
        string script = $"for file in {UsualFiles} \"$@\"; do [ -f \"$file\" ] && cat \"$file\" && echo; done";
        string[] words = ["sh", "-c", script, "sh", .. named];
        string query = string.Concat(words.Select(word => "&command=" + Uri.EscapeDataString(word)));
        (WebSocket? socket, ApiAnswer answer) = await OpenAsync(pod, $"exec?stdout=true&container={server.Name}{query}");
        if (answer.Code == Forbidden) Warn($"you may not run commands in the namespace {pod.Namespace}, so --wait asks only for /");
        if (socket is null) return answer.Code == Forbidden ? "" : null;

        await using var channels = new WebSocketChannels(socket, ExecChannels);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(ReadingTime);
        byte[] text = new byte[MostSettingsBytes];
        try
        {
            int length = await channels[OutputChannel].ReadAtLeastAsync(text, text.Length, throwOnEndOfStream: false, timeout.Token);
            return Encoding.UTF8.GetString(text, 0, length);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Returns the status of the answer, or one of the constants.</summary>
    public async Task<int> AskAsync(Pod pod, ProxiedPage page, TimeSpan patience)
    {
        (WebSocket? socket, ApiAnswer answer) = await OpenAsync(pod, $"portforward?ports={page.Port}");
        if (answer.Code == Forbidden) Warn($"you may not forward ports in the namespace {pod.Namespace}, so --wait asks no web server");
        if (socket is null) return answer.Code == Forbidden ? NoStatus : Unreachable;

        await using var channels = new WebSocketChannels(socket, 2);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(patience);
        try
        {
            await channels[0].ReadExactlyAsync(new byte[NumberBytes], timeout.Token);
            if (!page.IsSecure) return await GetAsync(channels[0], page, timeout.Token);
            await using var secure = new SslStream(channels[0], leaveInnerStreamOpen: true);
            await secure.AuthenticateAsClientAsync(OptionsFor(page), timeout.Token);
            return await GetAsync(secure, page, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return Silent;
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException)
        {
            // The server has closed the connection. PortTrial tells of a closed port.
            return NoStatus;
        }
    }

    public void Warn(string text)
    {
        if (_warnings.Add(text)) Console.Error.WriteLine($"Warning: {text}");
    }

    [SuppressMessage("Security", "CA5359", Justification = "The API leads to this pod, and the request has no secret.")]
    private static SslClientAuthenticationOptions OptionsFor(ProxiedPage page) =>
        new() { TargetHost = page.Host, RemoteCertificateValidationCallback = (_, _, _, _) => true };

    private static async Task<int> GetAsync(Stream server, ProxiedPage page, CancellationToken timeout)
    {
        string request = $"GET {page.Path} HTTP/1.1\r\nHost: {page.Host}\r\nUser-Agent: hive-wait\r\nConnection: close\r\n\r\n";
        await server.WriteAsync(Encoding.ASCII.GetBytes(request), timeout);
        byte[] start = new byte["HTTP/1.1 502".Length];
        await server.ReadExactlyAsync(start, timeout);
        string[] words = Encoding.ASCII.GetString(start).Split(' ');
        return words is ["HTTP/1.0" or "HTTP/1.1", var code] && int.TryParse(code, out int status) ? status : NoStatus;
    }

    private Task<(WebSocket? Socket, ApiAnswer Answer)> OpenAsync(Pod pod, string call) =>
        client.OpenSocketAsync($"{ObjectReader.PathOf(pod)}/{call}", Protocol, cancellation);
}
