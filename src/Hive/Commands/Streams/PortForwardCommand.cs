using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Hive.Client.Kubernetes;
using Hive.Client.Streams;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform;

namespace Hive.Commands.Streams;

/// <summary>
/// <c>hive port-forward POD [LOCAL:]REMOTE</c>: forwards connections from a port of this machine to
/// a port of a pod.
/// </summary>
internal static class PortForwardCommand
{
    /// <summary>Length of the port number at the start of each channel.</summary>
    private const int NumberBytes = 2;

    public static Command Create()
    {
        var pod = new Argument<string>("pod") { Description = "POD or TYPE/NAME (of a workload with a selector)" };
        var port = new Argument<string>("port") { Description = "PORT, or LOCAL:REMOTE; an empty LOCAL takes any free one" };
        var command = new Command("port-forward", "Forward a local port to a pod") { pod, port, CommandContext.Namespace };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string @namespace = context.NamespaceOf(parsed),
                name = await ObjectCommands.PodOfAsync(context, parsed.GetValue(pod) ?? "", @namespace, cancellation);
            (int local, int remote) = Read(parsed.GetValue(port) ?? "");
            using var listener = new TcpListener(IPAddress.Loopback, local);
            try
            {
                listener.Start();
            }
            catch (SocketException taken)
            {
                throw new UsageException(
                    $"port {local} of this machine cannot be used ({taken.Message}); choose another one with LOCAL:{remote}");
            }
            await Console.Out.WriteLineAsync($"Forwarding from {listener.LocalEndpoint} -> {remote}");
            string path =
                $"/api/v1/namespaces/{Uri.EscapeDataString(@namespace)}/pods/{Uri.EscapeDataString(name)}/portforward?ports={remote}";
            while (true) _ = ForwardAsync(context.Client, path, await listener.AcceptTcpClientAsync(cancellation), cancellation);
        }));
        return command;
    }

    private static (int Local, int Remote) Read(string text)
    {
        string[] parts = text.Split(':');
        if (parts.Length <= 2 && ushort.TryParse(parts[^1], NumberStyles.None, CultureInfo.InvariantCulture, out ushort remote)
            && remote > 0)
        {
            if (parts[0].Length == 0) return (0, remote);
            if (ushort.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out ushort local)) return (local, remote);
        }
        throw new UsageException($"\"{text}\" is not a port: use PORT, or LOCAL:REMOTE");
    }

    private static async Task ForwardAsync(KubernetesClient client, string path, TcpClient accepted, CancellationToken cancellation)
    {
        using (accepted)
        {
            try
            {
                (WebSocket? socket, ApiAnswer answer) = await client.OpenSocketAsync(path, "v4.channel.k8s.io", cancellation);
                if (socket is null)
                {
                    CommandContext.Complain(answer, "");
                    return;
                }
                await using var channels = new WebSocketChannels(socket, 2);
                WebSocketChannel data = channels[0], errors = channels[1];
                await data.ReadExactlyAsync(new byte[NumberBytes], cancellation);
                await errors.ReadExactlyAsync(new byte[NumberBytes], cancellation);
                await StreamPair.CarryAsync(accepted.GetStream(), data, cancellation);
                errors.End();
                string problem = await new StreamReader(errors, Encoding.UTF8).ReadToEndAsync(cancellation);
                if (problem.Length > 0) await Console.Error.WriteLineAsync($"hive: {problem}");
            }
            catch (Exception gone) when (gone is IOException or OperationCanceledException or ObjectDisposedException)
            {
                // One side has closed the connection.
                return;
            }
        }
    }
}
