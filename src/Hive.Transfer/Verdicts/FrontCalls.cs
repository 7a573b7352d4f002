using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Authentication;
using System.Text;
using Hive.Client.Kubernetes;
using Hive.Client.Streams;
using Hive.Objects;
using Hive.Transfer.Reading;

namespace Hive.Transfer.Verdicts;

/// <summary>What a web server has answered.</summary>
/// <param name="Status">Zero if it has closed the connection or speaks no HTTP, or if the user may not ask it.</param>
/// <param name="IsUnreachable">True if the pod's node has not taken the call.</param>
internal readonly record struct PageAnswer(int Status = 0, bool IsSilent = false, bool IsUnreachable = false);

/// <summary>Calls into the pod of a web server, as <c>hive exec</c> and <c>hive port-forward</c> do.</summary>
internal sealed class FrontCalls(KubernetesClient client, IReporter reporter, CancellationToken cancellation)
{
    private const string Protocol = "v4.channel.k8s.io";

    /// <summary>Each channel of a port-forward begins with the number of its port.</summary>
    private const int NumberBytes = 2;

    private const int OutputChannel = 1, ExecChannels = 4, MostSettingsBytes = 1 << 20, MostIncludes = 32, Forbidden = 403;

    /// <summary>Where the usual images have their settings. The patterns leave out keys and certificates.</summary>
    private const string UsualFiles = "/etc/nginx/*.conf /etc/nginx/*/*.conf /etc/nginx/sites-enabled/* /data/nginx/*/*.conf "
        + "/config/nginx/*/*.conf /usr/local/openresty/nginx/conf/*.conf /etc/caddy/Caddyfile "
        + "/usr/local/apache2/conf/*.conf /usr/local/apache2/conf/*/*.conf /etc/apache2/sites-enabled/*";

    private const string Show = "show() { [ -f \"$1\" ] && cat \"$1\" && echo; }";

    private const string ShowIfSettings = "case $word in *.conf|*Caddyfile) show \"${word#*=}\";; esac";

    private const string UpgradeHeaders =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: aGl2ZS13YWl0LXRyaWFsIQ==\r\n";

    /// <summary>The folders in which the usual images look for included files.</summary>
    private static readonly string[] Homes = ["/etc/nginx", "/etc/caddy", "/usr/local/apache2", "/etc/apache2"];

    private static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(20);

    private readonly HashSet<string> _warnings = [];

    /// <summary>Returns empty settings if the image has no shell or no such files. Returns null if the node does not answer.</summary>
    public async Task<ProxySettings?> ReadSettingsAsync(Pod pod)
    {
        Container server = pod.Spec.Containers[0];
        string[] words = [.. server.Command.Concat(server.Args)];

        // The words of a hidden command are in the container's variables.
        IEnumerable<string> hidden = server.Env.Where(one => words.Contains($"$({one.Name})")).Select(one => "$" + one.Name);
        string named = $"for word in \"$@\" {string.Join(' ', hidden)}; do {ShowIfSettings}; done";
        string first = $"{Show}; for file in {UsualFiles}; do show \"$file\"; done; {named}";
        if (await RunAsync(pod, [first, "sh", .. words.SelectMany(word => word.Split(' ', '='))]) is not { } text) return null;

        string[] includes = [.. new ProxySettings(text).Includes.Distinct().Take(MostIncludes)];
        if (includes.Length == 0) return new ProxySettings(text);
        IEnumerable<string> places = includes.SelectMany(path => path[0] == '/' ? [path] : Homes.Select(home => $"{home}/{path}"));
        string? more = await RunAsync(pod, [$"{Show}; for file in {string.Join(' ', places)}; do show \"$file\"; done"]);
        return more is null ? null : new ProxySettings(text + more);
    }

    /// <param name="asksForUpgrade">Some backends answer only the request for a WebSocket.</param>
    public async Task<PageAnswer> AskAsync(Pod pod, ProxiedPage page, bool asksForUpgrade, TimeSpan timeout)
    {
        (WebSocket? socket, ApiAnswer answer) = await OpenAsync(pod, $"portforward?ports={page.Port}");
        if (answer.Code == Forbidden) Warn($"you may not forward ports in the namespace {pod.Namespace}, so --wait asks no web server");
        if (socket is null) return new PageAnswer(IsUnreachable: answer.Code != Forbidden);

        await using var channels = new WebSocketChannels(socket, 2);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        string connection = asksForUpgrade ? UpgradeHeaders : "Connection: close\r\n";
        string request = $"GET {page.Path} HTTP/1.1\r\nHost: {page.Host}\r\nUser-Agent: hive-wait\r\n{connection}\r\n";
        try
        {
            await channels[0].ReadExactlyAsync(new byte[NumberBytes], limit.Token);
            if (!page.IsSecure) return await SendAsync(channels[0], request, limit.Token);
            await using var secure = new SslStream(channels[0], leaveInnerStreamOpen: true);
            await secure.AuthenticateAsClientAsync(OptionsFor(page), limit.Token);
            return await SendAsync(secure, request, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new PageAnswer(IsSilent: true);
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException)
        {
            // The server has closed the connection. PortTrial tells of a closed port.
            return default;
        }
    }

    public void Warn(string text)
    {
        if (_warnings.Add(text)) reporter.Warn(text);
    }

    /// <summary>Returns the output of a shell script. Returns null if the node does not answer.</summary>
    /// <param name="script">The script, and then its arguments.</param>
    private async Task<string?> RunAsync(Pod pod, string[] script)
    {
        Container server = pod.Spec.Containers[0];
        string[] words = ["sh", "-c", .. script];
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

    [SuppressMessage("Security", "CA5359", Justification = "The API leads to this pod, and the request has no secret.")]
    private static SslClientAuthenticationOptions OptionsFor(ProxiedPage page) =>
        new() { TargetHost = page.Host, RemoteCertificateValidationCallback = (_, _, _, _) => true };

    private static async Task<PageAnswer> SendAsync(Stream server, string request, CancellationToken timeout)
    {
        await server.WriteAsync(Encoding.ASCII.GetBytes(request), timeout);
        byte[] start = new byte["HTTP/1.1 502".Length];
        await server.ReadExactlyAsync(start, timeout);
        string[] words = Encoding.ASCII.GetString(start).Split(' ');
        return words is ["HTTP/1.0" or "HTTP/1.1", var code] && int.TryParse(code, out int status) ? new(status) : default;
    }

    private Task<(WebSocket? Socket, ApiAnswer Answer)> OpenAsync(Pod pod, string call) =>
        client.OpenSocketAsync($"{ObjectReader.PathOf(pod)}/{call}", Protocol, cancellation);
}
