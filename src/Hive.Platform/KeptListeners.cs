using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Hive.Platform;

/// <summary>
/// Passes listening sockets to the next process of a service through systemd, so that connections wait during a restart.
/// systemd has them only between an orderly end and the next start, and closes them if the service stays stopped.
/// </summary>
public static unsafe partial class KeptListeners
{
    private const int FirstDescriptor = 3, SetFlags = 2, CloseOnExec = 1, SocketLevel = 1, Rights = 1;
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);
    private static readonly ConcurrentDictionary<EndPoint, Socket> Inherited = new();
    private static UnixDomainSocketEndPoint? _manager;

    /// <summary>Takes over the sockets of the last process. Call it before any child is started, which would keep them open.</summary>
    public static void Inherit()
    {
        _manager = ServiceManager.EndPoint;
        if (TakeVariable("LISTEN_PID") != Environment.ProcessId.ToString(CultureInfo.InvariantCulture)) return;
        _ = TakeVariable("LISTEN_FDS");
        foreach ((int index, string name) in TakeVariable("LISTEN_FDNAMES").Split(':').Index())
        {
            if (name != "listener" || fcntl(FirstDescriptor + index, SetFlags, CloseOnExec) != 0) continue;
            var socket = new Socket(new SafeSocketHandle(FirstDescriptor + index, ownsHandle: true));
            if (socket.LocalEndPoint is not { } address || !Inherited.TryAdd(address, socket)) socket.Dispose();
        }
        _ = Tell("FDSTOREREMOVE=1\nFDNAME=listener"u8, null);
        _ = Task.Delay(LongestWait).ContinueWith(_ => CloseUnused(), TaskScheduler.Default);
    }

    /// <summary>Returns the inherited socket of an address, or null. The caller owns it.</summary>
    public static Socket? Take(EndPoint address) => Inherited.TryRemove(address, out Socket? socket) ? socket : null;

    public static void CloseUnused()
    {
        foreach (EndPoint address in Inherited.Keys) Take(address)?.Dispose();
    }

    /// <summary>Gives systemd a copy of a socket. Returns false if this process is no service, or systemd cannot be reached.</summary>
    public static bool TryKeep(Socket listener) => Tell("FDSTORE=1\nFDNAME=listener"u8, listener);

    private static string TakeVariable(string name)
    {
        string value = Environment.GetEnvironmentVariable(name) ?? "";
        Environment.SetEnvironmentVariable(name, null);
        return value;
    }

    private static bool Tell(ReadOnlySpan<byte> text, Socket? passed)
    {
        if (_manager?.Serialize() is not { } address) return false;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        ControlHeader* control = stackalloc ControlHeader[2];
        *control = new() { Length = sizeof(ControlHeader) + sizeof(int), Level = SocketLevel, Type = Rights };
        *(int*)(control + 1) = (int)(passed?.Handle ?? -1);
        fixed (byte* bytes = text, name = address.Buffer.Span)
        {
            var part = new MessagePart { Base = (nint)bytes, Length = text.Length };
            var message = new MessageHeader { Name = (nint)name, NameLength = address.Size, Flags = 0 };
            (message.Parts, message.PartCount) = ((nint)(&part), 1);
            if (passed is not null) (message.Control, message.ControlLength) = ((nint)control, control->Length);
            return sendmsg(socket.SafeHandle, &message, 0) == text.Length;
        }
    }

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command, int argument);

    [LibraryImport("libc")]
    private static partial nint sendmsg(SafeSocketHandle socket, MessageHeader* message, int flags);

    private struct MessagePart
    {
        public nint Base, Length;
    }

    private struct ControlHeader
    {
        public nint Length;
        public int Level, Type;
    }

    private struct MessageHeader
    {
        public nint Name;
        public int NameLength;
        public nint Parts, PartCount, Control, ControlLength;
        public int Flags;
    }
}
