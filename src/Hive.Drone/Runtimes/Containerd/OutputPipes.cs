using System.Globalization;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>
/// Watches the named pipes from which containerd reads a container's output, and never reads them.
/// Before 1.6.22, containerd closes them when the container ends, and still reports success to an
/// attached client. Bytes that stay in a pipe show that loss.
/// </summary>
internal sealed class OutputPipes : IDisposable
{
    /// <summary>How long the shim may take to write its last bytes, or to close a pipe.</summary>
    private static readonly TimeSpan ShimPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly string _processFolder;

    /// <summary>A socket can wrap any descriptor, and counts the waiting bytes without taking them.</summary>
    private readonly List<Socket> _pipes = [];

    /// <exception cref="IOException">A pipe is gone, because the container has ended.</exception>
    public OutputPipes(Processes.ProcessState process)
    {
        _processFolder = string.Create(CultureInfo.InvariantCulture, $"/proc/{process.Pid}");
        try
        {
            _pipes.Add(Open(process.Stdout));
            if (!process.Terminal) _pipes.Add(Open(process.Stderr));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Call this after containerd has ended the output. Returns true if it has left bytes of an ended container unread.</summary>
    public async Task<bool> HasLostBytesAsync(CancellationToken cancellation)
    {
        // The client has only detached, and containerd reads on.
        if (Directory.Exists(_processFolder)) return false;

        for (TimeSpan waited = TimeSpan.Zero; waited < ShimPatience && !_pipes.All(HasBytesOrEnd); waited += Pause)
        {
            await Task.Delay(Pause, cancellation);
        }
        return _pipes.Any(pipe => pipe.Available > 0);
    }

    public void Dispose() => _pipes.ForEach(pipe => pipe.Dispose());

    private static bool HasBytesOrEnd(Socket pipe) => pipe.Poll(TimeSpan.Zero, SelectMode.SelectRead);

    private static Socket Open(string path)
    {
        // Without a writer, the second open would block.
        using SafeFileHandle placeholder = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var pipe = new SafeSocketHandle(file.DangerousGetHandle(), ownsHandle: true);
        file.SetHandleAsInvalid();
        return new Socket(pipe);
    }
}
