using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Hive.Platform;

/// <summary>
/// Non-blocking send and receive on a socket. The framework's own non-blocking calls do not report
/// how much was sent in a partial send.
/// </summary>
public static partial class DirectSocket
{
    /// <summary>The call would block.</summary>
    public const int WouldBlock = -1;

    /// <summary>The connection is broken.</summary>
    public const int Broken = -2;

    private const int DoNotWait = 0x40;
    private const int NoSignal = 0x4000;
    private const int More = 0x8000;
    private const int Interrupted = 4;
    private const int TryAgain = 11;
    private const int InProgress = 115;

    /// <summary>Starts to connect. The socket becomes writable when that has ended.</summary>
    /// <exception cref="SocketException">It has failed at once.</exception>
    public static void BeginConnect(Socket socket, System.Net.IPEndPoint to)
    {
        socket.Blocking = false;
        System.Net.SocketAddress address = to.Serialize();
        if (Connect(socket.SafeHandle, address.Buffer.Span, address.Size) == 0) return;
        if (Marshal.GetLastPInvokeError() is not (InProgress or Interrupted)) throw new SocketException();
    }

    /// <summary>
    /// Returns the number of bytes received, 0 if the other side has closed, or
    /// <see cref="WouldBlock"/> or <see cref="Broken"/>.
    /// </summary>
    public static unsafe int Receive(SafeSocketHandle socket, Span<byte> buffer)
    {
        fixed (byte* first = buffer)
        {
            while (true)
            {
                nint count = Receive(socket, first, buffer.Length, DoNotWait);
                if (count >= 0) return (int)count;
                if (Marshal.GetLastPInvokeError() is var error && error != Interrupted) return error == TryAgain ? WouldBlock : Broken;
            }
        }
    }

    /// <summary>
    /// Returns the number of bytes sent, or <see cref="WouldBlock"/> or <see cref="Broken"/>.
    /// </summary>
    /// <param name="holds">True lets the kernel keep a packet that is not full, until <see cref="Socket.NoDelay"/> is set.</param>
    public static unsafe int Send(SafeSocketHandle socket, ReadOnlySpan<byte> bytes, bool holds = false)
    {
        fixed (byte* first = bytes)
        {
            while (true)
            {
                nint count = Send(socket, first, bytes.Length, DoNotWait | NoSignal | (holds ? More : 0));
                if (count >= 0) return (int)count;
                if (Marshal.GetLastPInvokeError() is var error && error != Interrupted) return error == TryAgain ? WouldBlock : Broken;
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static unsafe partial nint Receive(SafeHandle socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "send", SetLastError = true)]
    private static unsafe partial nint Send(SafeHandle socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "connect", SetLastError = true)]
    private static partial int Connect(SafeHandle socket, ReadOnlySpan<byte> address, int size);
}
