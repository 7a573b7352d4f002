using System.ComponentModel;
using System.Net;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Network.Ports;

/// <summary>Reads the listening sockets of a network namespace. Programs do not notice that, as they would a connection.</summary>
internal static class Listeners
{
    private const string Listening = "0A", Unconnected = "07";
    private const int MostLines = 1024;
    private static readonly string[] Tables = ["/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"];
    private static readonly string[] UdpTables = ["/proc/thread-self/net/udp", "/proc/thread-self/net/udp6"];

    /// <summary>Reads on a thread that ends afterwards. Returns null if the namespace cannot be read.</summary>
    /// <param name="space">Null for the machine's own network.</param>
    public static Task<IPEndPoint[]?> ReadAsync(SafeFileHandle? space, bool udp = false) => Task.Factory.StartNew<IPEndPoint[]?>(() =>
    {
        try
        {
            if (space is not null) NetworkNamespaces.Enter($"/proc/self/fd/{space.DangerousGetHandle()}");
            if (udp) return [.. OfUdp().Take(MostLines)];
            // Each node port has a socket on the machine. Those must not hide the machine's programs.
            int most = space is null ? ushort.MaxValue : MostLines;
            return [.. Tables.Where(File.Exists).SelectMany(table => Parse(SystemFile.EachLine(table).Take(1 + most)))];
        }
        catch (Exception unread) when (unread is IOException or UnauthorizedAccessException or Win32Exception)
        {
            return null;
        }
    }, CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously, TaskScheduler.Default);

    /// <summary>The kernel lists listening sockets first, so the connections of a busy pod are not read.</summary>
    private static IEnumerable<IPEndPoint> Parse(IEnumerable<string> lines)
    {
        foreach (string line in lines.Skip(1))
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [_, var local, _, Listening, ..]) yield break;
            yield return AddressOf(local);
        }
    }

    /// <summary>The UDP sockets of this thread's network that take packets from any sender.</summary>
    public static IEnumerable<IPEndPoint> OfUdp() =>
        from table in UdpTables.Where(File.Exists)
        from line in SystemFile.EachLine(table).Skip(1)
        let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where fields is [_, _, _, Unconnected, ..]
        select AddressOf(fields[1]);

    private static IPEndPoint AddressOf(string field)
    {
        string[] parts = field.Split(':');
        byte[] bytes = Convert.FromHexString(parts[0]);
        for (int word = 0; word < bytes.Length; word += sizeof(int)) Array.Reverse(bytes, word, sizeof(int));
        return new IPEndPoint(new IPAddress(bytes), Convert.ToInt32(parts[1], 16));
    }
}
