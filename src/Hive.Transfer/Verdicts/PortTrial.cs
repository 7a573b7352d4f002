using System.Net.WebSockets;
using Hive.Client.Kubernetes;
using Hive.Client.Streams;
using Hive.Objects;
using Hive.Transfer.Reading;

namespace Hive.Transfer.Verdicts;

/// <summary>A pod without a readiness probe is ready before it listens. This connects to it as a port-forward does.</summary>
internal sealed class PortTrial(KubernetesClient client, IReporter reporter, CancellationToken cancellation)
{
    /// <summary>Each channel begins with the number of its port.</summary>
    private const int NumberBytes = 2;

    /// <summary>A drone reports a refusal directly after that number, and says nothing about a success.</summary>
    private static readonly TimeSpan RefusalTime = TimeSpan.FromSeconds(1);

    private readonly HashSet<(string Pod, int Port)> _open = [];
    private bool _isForbidden;

    /// <summary>Describes a pod that accepts no TCP port of the Service. Returns null if there is none.</summary>
    public async Task<string?> FindClosedAsync(Service service, IEnumerable<Pod> pods)
    {
        if (service.Spec.ClusterIP == "None" || service.Spec.Selector.IsEmpty) return null;
        var selector = LabelQuery.OfPairs(service.Spec.Selector);
        foreach (Pod pod in pods.Where(pod => selector.Matches(pod.Metadata.Labels)))
        {
            if (pod.Spec.Containers.Any(container => container.ReadinessProbe is not null)) continue;
            int[] ports = [.. service.Spec.Ports.Where(port => port.Protocol == "TCP").SelectMany(port => NumbersIn(pod, port.TargetPort))];
            if (ports.Length == 0 || await AcceptsAnyAsync(pod, ports)) continue;
            return $"the pod {pod.Name} does not listen on port {string.Join(" or ", ports)}";
        }
        return null;
    }

    private static IEnumerable<int> NumbersIn(Pod pod, IntOrString target) => target.IsText
        ? pod.Spec.Containers.SelectMany(container => container.Ports).Where(port => port.Name == target.Text).Select(port => port.Port)
        : [target.Int];

    public async Task<bool> AcceptsAnyAsync(Pod pod, int[] ports)
    {
        if (_isForbidden || ports.Any(port => _open.Contains((pod.Metadata.Uid, port)))) return true;
        foreach (int port in ports)
        {
            if (!await AcceptsAsync(pod, port)) continue;
            _open.Add((pod.Metadata.Uid, port));
            return true;
        }
        return false;
    }

    private async Task<bool> AcceptsAsync(Pod pod, int port)
    {
        string path = $"{ObjectReader.PathOf(pod)}/portforward?ports={port}";
        (WebSocket? socket, ApiAnswer answer) = await client.OpenSocketAsync(path, "v4.channel.k8s.io", cancellation);
        _isForbidden = answer.Code == 403;
        if (_isForbidden) reporter.Warn("you may not forward ports, so --wait cannot try them");
        if (socket is null) return _isForbidden;

        await using var channels = new WebSocketChannels(socket, 2);
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        byte[] buffer = new byte[NumberBytes];
        try
        {
            await channels[1].ReadExactlyAsync(buffer, cancellation);
            silence.CancelAfter(RefusalTime);
            return await channels[1].ReadAsync(buffer, silence.Token) == 0;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return true;
        }
        catch (IOException)
        {
            // The connection to the drone has broken. The next look tries again.
            return false;
        }
    }
}
