namespace Hive.Drone.Runtimes.Containerd;

/// <summary>An attachment to the program of a container. It fails if containerd drops the end of the output.</summary>
internal sealed class ContainerdAttachment(IContainerSession session, OutputPipes pipes) : IContainerSession
{
    private const string Loss = "containerd has dropped the end of the container's output. Install containerd 1.6.22 or later, "
        + "or let the program wait a few seconds before it ends";

    public static async Task<Opened<IContainerSession>> OpenAsync(
        ContainerdConnection containerd, string runtimeId, bool input, CancellationToken cancellation)
    {
        var name = new Processes.ProcessName { ContainerId = runtimeId };
        ContainerdAnswer<Processes.GetResponse> found = await containerd.AskAsync(containerd.Tasks.GetAsync, name, cancellation);
        if (found.Value?.Process is not { } process) return Opened<IContainerSession>.Failed(found.Message);

        OutputPipes pipes;
        try
        {
            pipes = new OutputPipes(process);
        }
        catch (IOException gone)
        {
            return Opened<IContainerSession>.Failed($"its output cannot be opened: {gone.Message}");
        }

        Opened<IContainerSession> opened = default;
        try
        {
            var streams = new SessionStreams(input, Output: true, Errors: !process.Terminal, process.Terminal);
            opened = streams is { Input: true, Errors: true }
                ? await OpenSplitAsync(containerd, runtimeId, streams, cancellation)
                : await OpenSessionAsync(containerd, runtimeId, streams, cancellation);
            return opened.Value is null ? opened : new ContainerdAttachment(opened.Value, pipes);
        }
        finally
        {
            if (opened.Value is null) pipes.Dispose();
        }
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> input, CancellationToken cancellation) => session.WriteAsync(input, cancellation);

    public ValueTask EndInputAsync(CancellationToken cancellation) => session.EndInputAsync(cancellation);

    public async Task CopyOutputAsync(Stream output, Stream errors, CancellationToken cancellation)
    {
        await session.CopyOutputAsync(output, errors, cancellation);
        if (await pipes.HasLostBytesAsync(cancellation)) throw new IOException(Loss);
    }

    public Task ResizeAsync(int columns, int rows, CancellationToken cancellation) => session.ResizeAsync(columns, rows, cancellation);

    public Task<int?> ExitCodeAsync(CancellationToken cancellation) => session.ExitCodeAsync(cancellation);

    public ValueTask DisposeAsync()
    {
        pipes.Dispose();
        return session.DisposeAsync();
    }

    private static async Task<Opened<IContainerSession>> OpenSplitAsync(
        ContainerdConnection containerd, string runtimeId, SessionStreams streams, CancellationToken cancellation)
    {
        Opened<IContainerSession> errors = await OpenSessionAsync(containerd, runtimeId, new SessionStreams(Errors: true), cancellation);
        if (errors.Value is not ContainerdSession second) return errors;
        Opened<IContainerSession> main = default;
        try
        {
            main = await OpenSessionAsync(containerd, runtimeId, streams with { Errors = false }, cancellation);
            return main.Value is null ? main : new SplitAttachment(main.Value, second);
        }
        finally
        {
            if (main.Value is null) await second.DisposeAsync();
        }
    }

    private static async Task<Opened<IContainerSession>> OpenSessionAsync(
        ContainerdConnection containerd, string runtimeId, SessionStreams streams, CancellationToken cancellation)
    {
        var request = new Cri.AttachRequest
        {
            ContainerId = runtimeId,
            Stdin = streams.Input,
            Stdout = streams.Output,
            Stderr = streams.Errors,
            Tty = streams.Terminal,
        };
        ContainerdAnswer<Cri.StreamResponse> answer = await containerd.AskAsync(containerd.Pods.AttachAsync, request, cancellation);
        return answer.Value is { } address
            ? await ContainerdSession.OpenAsync(address.Url, streams, cancellation)
            : Opened<IContainerSession>.Failed(answer.Message);
    }
}
