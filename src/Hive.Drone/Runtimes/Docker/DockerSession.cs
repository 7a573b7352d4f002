using System.Globalization;
using System.Runtime.InteropServices;
using Docker.DotNet;

namespace Hive.Drone.Runtimes.Docker;

/// <summary>The engine's connection to a command, or to the main program of a container.</summary>
/// <param name="findProcess">Returns the id of the program's process, or zero if it does not run.</param>
/// <param name="checkEnd">Throws if the output has ended too early. Its argument tells how the client has left the input.</param>
internal sealed class DockerSession(
    MultiplexedStream stream, Func<int, int, CancellationToken, Task> resize, Func<CancellationToken, Task<int?>> exitCode,
    Func<CancellationToken, Task<long>> findProcess, Func<InputEnd, CancellationToken, Task>? checkEnd = null) : IContainerSession
{
    private const int BufferBytes = 32 * 1024;

    /// <summary>More than the engine and its pipes hold of a program that has ended.</summary>
    private const int ReadAheadBytes = 8 << 20;

    /// <summary>The memory that a waiting write takes beside its data.</summary>
    private const int WriteOverhead = 256;

    private static readonly TimeSpan ExitPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AnswerPatience = TimeSpan.FromMilliseconds(500);
    private Task<long>? _process;
    private volatile InputEnd _inputEnd;
    private byte _lastInput;

    /// <summary>Ctrl-P and Ctrl-Q.</summary>
    private static ReadOnlySpan<byte> DetachKeys => [0x10, 0x11];

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> input, CancellationToken cancellation)
    {
        NoteDetachKeys(input.Span);
        ArraySegment<byte> bytes = MemoryMarshal.TryGetArray(input, out ArraySegment<byte> own) ? own : input.ToArray();
        await stream.WriteAsync(bytes.Array!, bytes.Offset, bytes.Count, cancellation);
    }

    public ValueTask EndInputAsync(CancellationToken cancellation)
    {
        _inputEnd = InputEnd.Closed;
        stream.CloseWrite();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// The engine drops the output that is unread 2 s after the program has ended. So from that end
    /// on, the output is read without waiting for the client.
    /// </summary>
    public async Task CopyOutputAsync(Stream output, Stream errors, CancellationToken cancellation)
    {
        byte[] buffer = new byte[BufferBytes];
        Task writing = Task.CompletedTask;
        long readAhead = 0;
        while (await stream.ReadOutputAsync(buffer, 0, buffer.Length, cancellation) is { EOF: false } part)
        {
            Stream target = part.Target == MultiplexedStream.TargetStream.StandardError ? errors : output;
            writing = WriteAfterAsync(writing, target, buffer[..part.Count], cancellation);
            bool readsAhead = readAhead < ReadAheadBytes && await WaitForWriteOrExitAsync(writing, cancellation);
            if (!readsAhead) await writing;
            readAhead = readsAhead ? readAhead + part.Count + WriteOverhead : 0;
        }
        await Task.WhenAll(writing, checkEnd?.Invoke(_inputEnd, cancellation) ?? Task.CompletedTask);
    }

    public Task ResizeAsync(int columns, int rows, CancellationToken cancellation) => resize(columns, rows, cancellation);

    public Task<int?> ExitCodeAsync(CancellationToken cancellation) => exitCode(cancellation);

    public ValueTask DisposeAsync()
    {
        stream.Dispose();
        return ValueTask.CompletedTask;
    }

    private void NoteDetachKeys(ReadOnlySpan<byte> input)
    {
        if (input.IsEmpty) return;
        bool completesKeys = _lastInput == DetachKeys[0] && input[0] == DetachKeys[1];
        if (completesKeys || input.IndexOf(DetachKeys) >= 0) _inputEnd = InputEnd.DetachKeys;
        _lastInput = input[^1];
    }

    private static async Task WriteAfterAsync(Task earlier, Stream target, byte[] data, CancellationToken cancellation)
    {
        await earlier;
        await target.WriteAsync(data, cancellation);
    }

    /// <summary>Waits for the write, and returns false. Returns true as soon as the program seems to have ended.</summary>
    private async Task<bool> WaitForWriteOrExitAsync(Task writing, CancellationToken cancellation)
    {
        while (!writing.IsCompleted && !await SeemsEndedAsync())
        {
            await writing.WaitAsync(ExitPoll, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (writing.IsCompleted || _process is not null) continue;
            _process = findProcess(cancellation);
            await ((Task)_process).WaitAsync(AnswerPatience, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return !writing.IsCompleted;
    }

    /// <summary>
    /// Looks at the process itself, because the engine does not answer while it waits for the last
    /// output. So a missing answer counts as an end too.
    /// </summary>
    private async Task<bool> SeemsEndedAsync()
    {
        if (_process is null) return false;
        long process = _process.IsCompletedSuccessfully ? await _process : 0;
        return !Directory.Exists(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}"));
    }
}

/// <summary>What a client has sent that can make the engine detach it.</summary>
internal enum InputEnd
{
    None,
    DetachKeys,
    Closed,
}
