using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform.Netlink;

/// <summary>The kernel refused a request about links, addresses or routes.</summary>
internal sealed class NetlinkException(int error, string message) : IOException(message)
{
    public const int NoDevice = 19, NoEntry = 2, NoProcess = 3, Exists = 17, NotPermitted = 1, NoAddress = 99, NotSupported = 95;

    /// <summary>The errno.</summary>
    public int Error => error;
}

/// <summary>
/// A connection to the kernel's netlink interface in one network namespace. It stays in the
/// namespace in which it was opened, whatever thread uses it. Not thread-safe.
/// </summary>
internal sealed partial class NetlinkSocket : IDisposable
{
    /// <summary>
    /// The subject of a connection: links, addresses and routes; or the packet filter and its
    /// connections.
    /// </summary>
    public const int Route = 0, Netfilter = 12, Generic = 16;
    private const int Netlink = 16, Raw = 3 | 0x80000, NetlinkLevel = 270, ExtendedAcknowledgement = 11, CapAcknowledgement = 10;
    private const int NewNetworkNamespace = 0x40000000;
    private const ushort ErrorMessage = 2, DoneMessage = 3, HasAttributes = 0x200;
    private const int ErrorBytes = NetlinkMessage.HeaderBytes + 4 + NetlinkMessage.HeaderBytes;

    private readonly SafeFileHandle _socket;
    private readonly byte[] _buffer = new byte[64 * 1024];
    private uint _sequence;

    private NetlinkSocket(SafeFileHandle socket) => _socket = socket;

    /// <summary>Opens a connection in this process's namespace.</summary>
    public static NetlinkSocket Open(int about = Route)
    {
        int socket = Socket(Netlink, Raw, about);
        if (socket < 0) throw Failure("socket");
        int yes = 1;
        _ = SetOption(socket, NetlinkLevel, ExtendedAcknowledgement, yes, sizeof(int));
        _ = SetOption(socket, NetlinkLevel, CapAcknowledgement, yes, sizeof(int));
        return new NetlinkSocket(new SafeFileHandle(socket, ownsHandle: true));
    }

    /// <summary>
    /// Opens a connection in another network namespace. A temporary thread enters the namespace and
    /// then ends.
    /// </summary>
    /// <param name="first">Runs in the namespace before the connection is opened.</param>
    public static NetlinkSocket OpenIn(SafeFileHandle networkNamespace, Action? first = null)
    {
        NetlinkSocket? opened = null;
        Exception? problem = null;
        var thread = new Thread(() =>
        {
            try
            {
                if (EnterNamespace(networkNamespace, NewNetworkNamespace) != 0) throw Failure("setns");
                first?.Invoke();
                opened = Open();
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                problem = failure;
            }
        }, 64 * 1024);
        thread.Start();
        thread.Join();
        return opened ?? throw problem!;
    }

    /// <summary>
    /// Executes requests in order, in one call. If one fails, the later ones are still tried.
    /// </summary>
    /// <exception cref="NetlinkException">The first request that failed.</exception>
    public void Send(params ReadOnlySpan<NetlinkMessage> requests)
    {
        NetlinkException? problem = null;
        Exchange(requests, (_, _) => { }, ref problem);
        if (problem is not null) throw problem;
    }

    /// <summary>Sends one query. <paramref name="take"/> receives type and body of each answer.</summary>
    public void Ask(NetlinkMessage question, Action<ushort, ReadOnlyMemory<byte>> take)
    {
        NetlinkException? problem = null;
        Exchange([question], take, ref problem);
        if (problem is not null) throw problem;
    }

    public void Dispose() => _socket.Dispose();

    private void Exchange(ReadOnlySpan<NetlinkMessage> requests, Action<ushort, ReadOnlyMemory<byte>> take, ref NetlinkException? problem)
    {
        var bytes = new List<byte>();
        foreach (NetlinkMessage request in requests) request.WriteTo(bytes, ++_sequence);
        if (Write(_socket, CollectionsMarshal.AsSpan(bytes), (nuint)bytes.Count) != bytes.Count) throw Failure("write");
        int open = requests.Length;
        while (open > 0)
        {
            int length = (int)Read(_socket, _buffer, (nuint)_buffer.Length);
            if (length <= 0) throw Failure("read");
            for (int at = 0; at + NetlinkMessage.HeaderBytes <= length;)
            {
                ReadOnlySpan<byte> message = _buffer.AsSpan(at);
                int size = MemoryMarshal.Read<int>(message);
                ushort type = MemoryMarshal.Read<ushort>(message[4..]);
                ushort flags = MemoryMarshal.Read<ushort>(message[6..]);
                if (type is ErrorMessage or DoneMessage)
                {
                    open--;
                    int error = size >= NetlinkMessage.HeaderBytes + 4
                        ? -MemoryMarshal.Read<int>(message[NetlinkMessage.HeaderBytes..])
                        : 0;
                    if (error != 0)
                    {
                        problem ??= Refusal(error, type == ErrorMessage && (flags & HasAttributes) != 0 ? message[..size] : default);
                    }
                }
                else
                {
                    take(type, _buffer.AsMemory(at + NetlinkMessage.HeaderBytes, size - NetlinkMessage.HeaderBytes));
                }
                at += (size + 3) & ~3;
            }
        }
    }

    /// <summary>Makes an exception with the kernel's own message, if it sent one.</summary>
    private static NetlinkException Refusal(int error, ReadOnlySpan<byte> message)
    {
        string words = Marshal.GetPInvokeErrorMessage(error);
        if (message.Length > ErrorBytes && NetlinkAttributes.Find(message[ErrorBytes..], 1) is { IsEmpty: false } said)
        {
            words += $": {System.Text.Encoding.UTF8.GetString(said.TrimEnd((byte)0))}";
        }
        return new NetlinkException(error, words);
    }

    internal static NetlinkException Failure(string call)
    {
        int error = Marshal.GetLastPInvokeError();
        return new NetlinkException(error, $"{call} (netlink): {Marshal.GetPInvokeErrorMessage(error)}");
    }

    [LibraryImport("libc", EntryPoint = "socket", SetLastError = true)]
    internal static partial int Socket(int family, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "setsockopt", SetLastError = true)]
    private static partial int SetOption(int socket, int level, int name, in int value, uint length);

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int EnterNamespace(SafeFileHandle file, int type);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, nuint length);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    internal static partial nint Read(SafeFileHandle file, Span<byte> bytes, nuint length);
}

/// <summary>Reads a message's attributes.</summary>
internal static class NetlinkAttributes
{
    /// <summary>The value of the first attribute of this type. Empty if there is none.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> attributes, ushort type)
    {
        while (attributes.Length >= 4)
        {
            int length = MemoryMarshal.Read<ushort>(attributes);
            if (length < 4 || length > attributes.Length) break;
            if ((MemoryMarshal.Read<ushort>(attributes[2..]) & 0x3fff) == type) return attributes[4..length];
            attributes = attributes[Math.Min(attributes.Length, (length + 3) & ~3)..];
        }
        return default;
    }

    /// <summary>Passes the value of each attribute.</summary>
    public static void ForEach(ReadOnlySpan<byte> attributes, Action<ReadOnlySpan<byte>> take)
    {
        while (attributes.Length >= 4 && MemoryMarshal.Read<ushort>(attributes) is >= 4 and var length && length <= attributes.Length)
        {
            take(attributes[4..length]);
            attributes = attributes[Math.Min(attributes.Length, (length + 3) & ~3)..];
        }
    }
}
