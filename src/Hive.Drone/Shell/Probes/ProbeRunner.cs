using System.Collections.Immutable;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Runs probes and hooks: by HTTP, TCP, gRPC, or a command inside the container.</summary>
internal sealed class ProbeRunner(IContainerRuntime runtime, ContainerPauses pauses, Func<PodUid, KeptObjects> keptBy) : IDisposable
{
    private readonly GrpcHealth _grpc = new();
    private readonly HttpProbe _http = new();

    public Task<OrderOutcome> ProbeAsync(Order.Probe order, CancellationToken cancellation) =>
        pauses.ProbeAsync(order.RuntimeId, () => ProbeOnceAsync(order, cancellation), cancellation);

    private async Task<OrderOutcome> ProbeOnceAsync(Order.Probe order, CancellationToken cancellation)
    {
        Probe spec = order.Spec;
        TimeSpan timeout = TimeSpan.FromSeconds(Math.Clamp(spec.TimeoutSeconds, 1, 3600));
        if (spec.Exec is { } exec) return await ExecAsync(order.Pod, order.RuntimeId, exec, timeout, cancellation);
        if (spec.HttpGet is { } http) return await HttpAsync(http, order.Address, order.Ports, isHook: false, timeout, cancellation);
        if (spec.TcpSocket is { } tcp) return await TcpAsync(tcp, order.Address, order.Ports, timeout, cancellation);
        if (spec.Grpc is { } grpc)
        {
            return await _grpc.AskAsync(order.Address ?? "127.0.0.1", grpc.Port, grpc.Service ?? "", timeout, cancellation);
        }
        return OrderOutcome.Refused("", "the probe has no action");
    }

    public async Task<OrderOutcome> HookAsync(Order.RunHook order, TimeSpan timeout, CancellationToken cancellation)
    {
        await pauses.EndOf(order.RuntimeId).WaitAsync(cancellation);
        LifecycleHandler spec = order.Spec;
        if (spec.Exec is { } exec) return await ExecAsync(order.Pod, order.RuntimeId, exec, timeout, cancellation);
        if (spec.HttpGet is { } http) return await HttpAsync(http, order.Address, order.Ports, isHook: true, timeout, cancellation);
        if (spec.TcpSocket is { } tcp) return await TcpAsync(tcp, order.Address, order.Ports, timeout, cancellation);
        if (spec.Sleep is { } sleep)
        {
            TimeSpan wanted = TimeSpan.FromSeconds(Math.Clamp(sleep.Seconds, 0, DroneLimits.LongestGraceSeconds));
            await Task.Delay(wanted < timeout ? wanted : timeout, cancellation);
            return OrderOutcome.Done;
        }
        return OrderOutcome.Refused("", "the hook has no action");
    }

    public void Dispose()
    {
        _http.Dispose();
        _grpc.Dispose();
    }

    private async Task<OrderOutcome> ExecAsync(
        PodUid pod, string runtimeId, ExecAction exec, TimeSpan timeout, CancellationToken cancellation)
    {
        string[]? secret = ReadSecretCommand(pod, exec);
        ExecOutcome outcome = await runtime.ExecAsync(runtimeId, secret ?? (IReadOnlyList<string>)exec.Command, timeout, cancellation);
        if (outcome.ExitCode == 0) return OrderOutcome.Done;

        // The text goes into an event, which more users may read than the Secret.
        string shown = secret is null ? string.Join(' ', exec.Command) : secret[0];
        string problem = outcome.Problem;
        if (secret is not null) problem = problem.Replace(string.Join(' ', secret), shown, StringComparison.Ordinal);
        string words = outcome.Output.Trim();
        string message = outcome.ExitCode is { } code
            ? $"command {shown} exited with {code}: {words}"
            : problem.Length > 0 ? problem : words;
        return OrderOutcome.Refused("", HiddenWords.Shorten(message, secret?[0]));
    }

    /// <summary>Returns null if the command shall run as it stands in the pod.</summary>
    private string[]? ReadSecretCommand(PodUid pod, ExecAction exec)
    {
        if (SecretCommand.Find(exec.Command) is not { } command) return null;
        if (keptBy(pod).FindSecret(command.Secret) is not { } secret) return null;
        if (!secret.Data.TryGetValue(command.Variable, out Bytes line)) return null;
        return SecretCommand.ReadLine(Encoding.UTF8.GetString(line.Span));
    }

    private async Task<OrderOutcome> HttpAsync(
        HTTPGetAction action, string? address, ImmutableArray<ContainerPort> ports, bool isHook, TimeSpan timeout,
        CancellationToken cancellation)
    {
        if (!TryPort(action.Port, ports, out int port)) return OrderOutcome.Refused("", $"couldn't find port: {action.Port}");
        string host = action.Host.Length > 0 ? action.Host : address ?? "127.0.0.1";
        string scheme = action.Scheme == URIScheme.HTTPS ? "https" : "http";
        string path = action.Path.StartsWith('/') ? action.Path : "/" + action.Path;
        string url = string.Create(CultureInfo.InvariantCulture, $"{scheme}://{UrlHost.Of(host)}:{port}{path}");
        return Uri.TryCreate(url, UriKind.Absolute, out Uri? uri)
            ? await _http.GetAsync(uri, action.HttpHeaders, isHook, timeout, cancellation)
            : OrderOutcome.Refused("", $"invalid URL: {url}");
    }

    private static async Task<OrderOutcome> TcpAsync(
        TCPSocketAction action, string? address, ImmutableArray<ContainerPort> ports, TimeSpan timeout, CancellationToken cancellation)
    {
        if (!TryPort(action.Port, ports, out int port)) return OrderOutcome.Refused("", $"couldn't find port: {action.Port}");
        string host = action.Host.Length > 0 ? action.Host : address ?? "127.0.0.1";
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(host, port, limit.Token);
            return OrderOutcome.Done;
        }
        catch (SocketException failure)
        {
            return Failed(failure, $"dial tcp {UrlHost.Of(host)}:{port}: {failure.Message}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return OrderOutcome.Refused("", $"dial tcp {UrlHost.Of(host)}:{port}: i/o timeout");
        }
    }

    /// <summary>A lack of sockets or ports on this machine says nothing about the container.</summary>
    public static OrderOutcome Failed(Exception? cause, string message) => cause is SocketException
    {
        SocketErrorCode: SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable or SocketError.AddressAlreadyInUse,
    }
        ? OrderOutcome.Retry("", message)
        : OrderOutcome.Refused("", message);

    private static bool TryPort(IntOrString port, ImmutableArray<ContainerPort> ports, out int number)
    {
        number = port.Int;
        if (!port.IsText) return number is > 0 and <= 65535;
        if (int.TryParse(port.Text, NumberStyles.None, CultureInfo.InvariantCulture, out number)) return number is > 0 and <= 65535;
        number = ports.FirstOrDefault(p => p.Name == port.Text)?.Port ?? 0;
        return number > 0;
    }
}
