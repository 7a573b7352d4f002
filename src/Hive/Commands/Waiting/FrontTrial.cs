using System.Net.WebSockets;
using System.Text;
using Hive.Client.Kubernetes;
using Hive.Client.Streams;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;

namespace Hive.Commands.Waiting;

/// <summary>
/// Asks the web servers of a Compose project for their first page, as a port-forward does. A proxy that
/// does not reach its backend is ready by all of its own checks, and answers its visitors with 502.
/// </summary>
internal sealed class FrontTrial(KubernetesClient client, CancellationToken cancellation)
{
    /// <summary>Each channel begins with the number of its port.</summary>
    private const int NumberBytes = 2;

    /// <summary>A slow page gets twice the time after each failure. nginx itself gives up after 60 seconds.</summary>
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(5), LongestTimeout = TimeSpan.FromSeconds(65);

    /// <summary>A backend that starts needs no advice.</summary>
    private const int FailuresBeforeAdvice = 15;

    private static readonly byte[] Request =
        "GET / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: hive-wait\r\nConnection: close\r\n\r\n"u8.ToArray();

    /// <summary>The request goes to these ports, and to all ports of these programs. Others may not expect HTTP.</summary>
    private static readonly int[] HttpPorts = [80, 8000, 8080];
    private static readonly string[] Proxies = ["nginx", "openresty", "caddy", "traefik", "httpd"];

    private readonly HashSet<(string Pod, int Port)> _passed = [], _speakingHttp = [];
    private TimeSpan _timeout = FirstTimeout;
    private int _failures;
    private bool _isForbidden;

    /// <summary>Returns a state for each Service in front of the changed pods whose server does not reach its backend.</summary>
    /// <param name="serving">All ready pods of the namespace.</param>
    public async Task<List<RolloutState>> FindBrokenAsync(IEnumerable<Pod> changed, Pod[] serving, IEnumerable<Service> services)
    {
        HashSet<string> projects = [.. changed.Select(ProjectOf).OfType<string>()];
        List<RolloutState> broken = [];
        foreach (Service service in services.Where(one => projects.Contains(ProjectOf(one) ?? "")))
        {
            if (await FindProblemAsync(service, serving) is not { } problem) continue;
            string name = service.Metadata.Labels.Get(ComposeNames.ServiceLabel) ?? service.Name;
            string restart = ShellCommand.Cite($"hive restart -n {service.Namespace} deploy/{name}");
            string text = _failures < FailuresBeforeAdvice ? problem : $"{problem}. If it has kept an old address, {restart} helps";
            broken.Add(new RolloutState(WaitTarget.Of(service), RolloutStage.Underway, text));
        }
        if (broken.Count > 0) _failures++;
        return broken;
    }

    /// <summary>True if an answer begins with the status line of a proxy that has got no answer itself.</summary>
    private static bool IsGatewayError(string start) => start.Split(' ') is ["HTTP/1.0" or "HTTP/1.1", "502" or "504", ..];

    private static string? ProjectOf(HiveObject value) => value.Metadata.Labels.Get(ComposeNames.ProjectLabel);

    private static bool IsProxy(Pod pod) =>
        ImageReference.TryParse(pod.Spec.Containers[0].Image, out ImageReference image)
        && Proxies.Any(name => image.Repository.Split('/')[^1].StartsWith(name, StringComparison.Ordinal));

    private async Task<string?> FindProblemAsync(Service service, Pod[] serving)
    {
        if (service.Spec.Selector.IsEmpty) return null;
        var selector = LabelQuery.OfPairs(service.Spec.Selector);
        foreach (Pod pod in serving.Where(pod => selector.Matches(pod.Metadata.Labels)))
        {
            IEnumerable<int> ports = service.Spec.Ports.Where(port => port.Protocol == "TCP").Select(port => port.TargetPort.Int);
            foreach (int port in ports.Where(port => HttpPorts.Contains(port) || IsProxy(pod)))
            {
                if (_passed.Contains((pod.Metadata.Uid, port))) continue;
                string? problem = await AskAsync(pod, port);
                if (problem is not null) return $"the pod {pod.Name} {problem} on port {port}";
                _passed.Add((pod.Metadata.Uid, port));
            }
        }
        return null;
    }

    /// <summary>Returns null unless the backend is missing. <see cref="PortTrial"/> tells of a closed port.</summary>
    private async Task<string?> AskAsync(Pod pod, int port)
    {
        if (_isForbidden) return null;
        string path = $"{ObjectReader.PathOf(pod)}/portforward?ports={port}";
        (WebSocket? socket, ApiAnswer answer) = await client.OpenSocketAsync(path, "v4.channel.k8s.io", cancellation);
        _isForbidden = answer.Code == 403;
        if (_isForbidden) await Console.Error.WriteLineAsync("Warning: you may not forward ports, so --wait asks no web server");
        if (socket is null) return _isForbidden ? null : "cannot be asked for GET /";

        await using var channels = new WebSocketChannels(socket, 2);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(_timeout);
        byte[] start = new byte[NumberBytes + "HTTP/1.1 502".Length];
        try
        {
            await channels[0].WriteAsync(Request, timeout.Token);
            await channels[0].ReadExactlyAsync(start, timeout.Token);
            string status = Encoding.ASCII.GetString(start.AsSpan(NumberBytes));
            if (!IsGatewayError(status)) return null;
            _speakingHttp.Add((pod.Metadata.Uid, port));
            return $"answers GET / with {status.Split(' ')[1]}";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // A proxy is silent while it calls a dead backend. Other programs may be silent because they speak no HTTP.
            bool speaksHttp = _speakingHttp.Contains((pod.Metadata.Uid, port)) || (IsProxy(pod) && HttpPorts.Contains(port));
            if (!speaksHttp) return null;
            _timeout = _timeout * 2 < LongestTimeout ? _timeout * 2 : LongestTimeout;
            return "does not answer GET /";
        }
        catch (IOException)
        {
            // The server has closed the connection, so it speaks no plain HTTP to this caller.
            return null;
        }
    }
}
