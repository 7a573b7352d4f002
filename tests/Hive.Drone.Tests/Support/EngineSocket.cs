using System.Diagnostics;
using System.Net.Sockets;

namespace Hive.Drone.Tests.Support;

/// <summary>Waits for the socket of an engine that a test has started.</summary>
internal static class EngineSocket
{
    /// <param name="log">The lines of the engine's log. Its writer locks the list.</param>
    /// <exception cref="InvalidOperationException">The engine has ended.</exception>
    public static Task UntilOpenAsync(Process engine, string path, List<string> log)
    {
        string Describe()
        {
            lock (log) return $"{engine.StartInfo.FileName} does not answer:\n{string.Join('\n', log.TakeLast(20))}";
        }
        return Poll.UntilAsync(() => engine.HasExited ? throw new InvalidOperationException(Describe()) : IsOpenAsync(path), Describe);
    }

    private static async Task<bool> IsOpenAsync(string path)
    {
        if (!File.Exists(path)) return false;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
