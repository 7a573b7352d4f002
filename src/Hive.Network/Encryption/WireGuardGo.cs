using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Network.Nftables;

namespace Hive.Network.Encryption;

/// <summary>
/// Starts the program wireguard-go, and configures it through its socket, which only root can open.
/// The program outlives the drone, and ends when its device is deleted.
/// </summary>
internal sealed class WireGuardGo(string device) : IWireGuard
{
    private const int NotFound = 127;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public bool HasSocket => File.Exists(SocketFile);

    private string SocketFile => $"/var/run/wireguard/{device}.sock";

    /// <exception cref="IOException">The program is missing or fails.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        // With LOG_LEVEL, the daemon would keep this process's pipes. Its own session shields it from a terminal's signals.
        (int? exitCode, string output, string error) = await NftCommand.RunAsync(
            "env", ["-u", "LOG_LEVEL", "-u", "WG_PROCESS_FOREGROUND", "setsid", "-w", "wireguard-go", device], "", cancellation);
        if (exitCode == NotFound) throw new IOException("the kernel has no WireGuard; install the package wireguard-go");
        if (exitCode == 0) return;
        // The time in the program's message would make each attempt a new problem.
        string said = $"{error}\n{output}".Trim().Split(':')[^1].Trim();
        throw new IOException($"wireguard-go does not start: {said}; it needs /dev/net/tun");
    }

    public void RemoveSocket()
    {
        if (HasSocket) File.Delete(SocketFile);
    }

    public async Task<DeviceState> ReadAsync(CancellationToken cancellation)
    {
        var peers = new List<TunnelPeer>();
        var state = new DeviceState([], 0, peers);
        foreach (string line in await AskAsync(["get=1"], cancellation))
        {
            switch (line.Split('='))
            {
                case ["private_key", var key]: state = state with { Secret = Convert.FromHexString(key) }; break;
                case ["listen_port", var port]: state = state with { Port = Number(port) }; break;
                case ["public_key", var key]: peers.Add(new(Convert.ToBase64String(Convert.FromHexString(key)), null, 0, [])); break;
                case ["persistent_keepalive_interval", var seconds]: peers[^1] = peers[^1] with { Keepalive = Number(seconds) }; break;
                case ["allowed_ip", var one]: peers[^1] = peers[^1] with { Allowed = [.. peers[^1].Allowed, IPNetwork.Parse(one)] }; break;
            }
        }
        return state;
    }

    public Task SetIdentityAsync(byte[] secret, int port, CancellationToken cancellation) =>
        AskAsync(["set=1", $"private_key={Convert.ToHexStringLower(secret)}", $"listen_port={port}"], cancellation);

    public Task SetPeerAsync(TunnelPeer peer, CancellationToken cancellation)
    {
        List<string> lines = ["set=1", LineOf(peer.Key), $"persistent_keepalive_interval={peer.Keepalive}", "replace_allowed_ips=true"];
        lines.AddRange(peer.Allowed.Select(range => $"allowed_ip={range}"));
        if (peer.Endpoint is { } endpoint) lines.Add($"endpoint={endpoint}");
        return AskAsync(lines, cancellation);
    }

    public Task RemovePeerAsync(string key, CancellationToken cancellation) =>
        AskAsync(["set=1", LineOf(key), "remove=true"], cancellation);

    private static string LineOf(string key) => $"public_key={Convert.ToHexStringLower(Convert.FromBase64String(key))}";

    private static int Number(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);

    private async Task<List<string>> AskAsync(List<string> request, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await using Stream stream = await Dialing.ConnectAsync(socket, new UnixDomainSocketEndPoint(SocketFile), limit.Token);
            await stream.WriteAsync(Encoding.ASCII.GetBytes(string.Join('\n', request) + "\n\n"), limit.Token);
            using var reader = new StreamReader(stream);
            var lines = new List<string>();
            while (await reader.ReadLineAsync(limit.Token) is { Length: > 0 } line) lines.Add(line);
            // Other lines must not reach a log, because one has the private key.
            string result = lines.Find(line => line.StartsWith("errno=", StringComparison.Ordinal)) ?? "nothing";
            return result == "errno=0" ? lines : throw new IOException($"wireguard-go answers {result}");
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new IOException($"wireguard-go does not answer: {failure.Message}", failure);
        }
    }
}
