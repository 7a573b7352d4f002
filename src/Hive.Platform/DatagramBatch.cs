using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Hive.Platform;

/// <summary>Receives several datagrams with one system call, and answers them in place with another. For one thread.</summary>
/// <param name="socket">A blocking socket. The framework's asynchronous calls would make it non-blocking.</param>
public sealed unsafe partial class DatagramBatch(Socket socket) : IDisposable
{
    private const int Slots = 64, SlotBytes = 4096, AddressBytes = 28;
    private const int WaitForOne = 0x10000, DoNotWait = 0x40, ShutReading = 0;

    private readonly Datagram* _received = Allocate<Datagram>(Slots), _answers = Allocate<Datagram>(Slots);
    private readonly Libc.Vector* _vectors = Allocate<Libc.Vector>(Slots);
    private readonly byte* _bytes = Allocate<byte>(Slots * SlotBytes), _addresses = Allocate<byte>(Slots * AddressBytes);
    private int _used = Slots, _answered;

    /// <summary>Sends one datagram from any thread, or drops it if the socket has no room.</summary>
    public static void Send(Socket socket, ReadOnlySpan<byte> datagram, SocketAddress to) =>
        _ = SendTo(socket.SafeHandle, datagram, datagram.Length, DoNotWait, to.Buffer.Span, to.Size);

    /// <summary>Makes the current and each later <see cref="Receive"/> return at once. Linux does so, and reports an error.</summary>
    public static void Interrupt(Socket socket) => _ = Shutdown(socket.SafeHandle, ShutReading);

    /// <summary>Waits for a datagram. Returns the number of filled slots, which is zero after an error.</summary>
    public int Receive()
    {
        for (int slot = 0; slot < _used; slot++)
        {
            _vectors[slot] = new Libc.Vector { Base = _bytes + slot * SlotBytes, Length = SlotBytes };
            byte* address = _addresses + slot * AddressBytes;
            _received[slot] = new Datagram { Name = address, NameBytes = AddressBytes, Vectors = _vectors + slot, Count = 1 };
        }
        return _used = Math.Max(0, ReceiveMany(socket.SafeHandle, _received, Slots, WaitForOne, null));
    }

    /// <summary>The whole slot, which begins with its datagram.</summary>
    public Span<byte> BytesOf(int slot) => new(_bytes + slot * SlotBytes, SlotBytes);

    public int LengthOf(int slot) => _received[slot].Length;

    public SocketAddress SenderOf(int slot)
    {
        var sender = new SocketAddress(socket.AddressFamily, _received[slot].NameBytes);
        new ReadOnlySpan<byte>(_received[slot].Name, sender.Size).CopyTo(sender.Buffer.Span);
        return sender;
    }

    /// <summary>Marks the start of a slot as the answer to its sender.</summary>
    public void Answer(int slot, int length)
    {
        _vectors[slot].Length = (nuint)length;
        _answers[_answered++] = _received[slot];
    }

    /// <summary>Sends the answers. One that the kernel refuses is dropped.</summary>
    public void Flush()
    {
        for (int at = 0; at < _answered;) at += Math.Max(1, SendMany(socket.SafeHandle, _answers + at, _answered - at, DoNotWait));
        _answered = 0;
    }

    public void Dispose()
    {
        foreach (void* block in new void*[] { _received, _answers, _vectors, _bytes, _addresses }) NativeMemory.Free(block);
    }

    private static T* Allocate<T>(int count) where T : unmanaged => (T*)NativeMemory.Alloc((nuint)count, (nuint)sizeof(T));

    [LibraryImport("libc", EntryPoint = "recvmmsg")]
    private static partial int ReceiveMany(SafeHandle socket, Datagram* headers, int count, int flags, void* timeout);

    [LibraryImport("libc", EntryPoint = "sendmmsg")]
    private static partial int SendMany(SafeHandle socket, Datagram* headers, int count, int flags);

    [LibraryImport("libc", EntryPoint = "sendto")]
    private static partial nint SendTo(SafeHandle socket, ReadOnlySpan<byte> data, nint length, int flags, ReadOnlySpan<byte> to, int size);

    [LibraryImport("libc", EntryPoint = "shutdown")]
    private static partial int Shutdown(SafeHandle socket, int how);

    [StructLayout(LayoutKind.Explicit, Size = 64)]
    private struct Datagram
    {
        [FieldOffset(0)] public byte* Name;
        [FieldOffset(8)] public int NameBytes;
        [FieldOffset(16)] public Libc.Vector* Vectors;
        [FieldOffset(24)] public nuint Count;
        [FieldOffset(56)] public int Length;
    }
}
