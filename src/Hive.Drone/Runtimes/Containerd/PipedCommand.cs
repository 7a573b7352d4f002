using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Hive.Primitives;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>
/// A command with input and without a terminal, started through containerd's task service. The CRI's streaming
/// server drops the rest of the input when a command closes its output, and hangs on input that is left unread.
/// </summary>
internal sealed class PipedCommand : IContainerSession
{
    private const string ProcessType = "types.containerd.io/opencontainers/runtime-spec/1/Process";

    private readonly ContainerdConnection _containerd;
    private readonly Processes.ProcessName _name;
    private readonly CommandPipes _pipes;

    /// <summary>Why the program could not start. Null if it has started.</summary>
    private string? _startProblem;

    private PipedCommand(ContainerdConnection containerd, Processes.ProcessName name, CommandPipes pipes) =>
        (_containerd, _name, _pipes) = (containerd, name, pipes);

    /// <param name="folder">Gets a folder for the command's pipes.</param>
    public static async Task<Opened<IContainerSession>> StartAsync(
        ContainerdConnection containerd, string runtimeId, IEnumerable<string> command, string folder, CancellationToken cancellation)
    {
        var status = new Cri.ContainerStatusRequest { ContainerId = runtimeId, Verbose = true };
        var container = await containerd.AskAsync(containerd.Pods.ContainerStatusAsync, status, cancellation);
        if (container.Value is null) return Opened<IContainerSession>.Failed(container.Message);
        if (DescribeProcess(container.Value, command) is not { } process) return Opened<IContainerSession>.Failed("it has no process");

        var name = new Processes.ProcessName { ContainerId = runtimeId, ExecId = $"{Guid.NewGuid():N}" };
        var session = new PipedCommand(containerd, name, new CommandPipes(Path.Combine(folder, name.ExecId)));
        bool isOpen = false;
        try
        {
            string? refusal = await session.LaunchAsync(process);
            isOpen = refusal is null;
            return isOpen ? session : Opened<IContainerSession>.Failed(refusal!);
        }
        finally
        {
            if (!isOpen) await session.DisposeAsync();
        }
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> input, CancellationToken cancellation) => _pipes.Input.WriteAsync(input, cancellation);

    /// <summary>The shim has the pipe open for writing too, so the command sees the end only after both have closed it.</summary>
    public async ValueTask EndInputAsync(CancellationToken cancellation)
    {
        await _pipes.Input.DisposeAsync();
        var request = new Processes.CloseRequest { ContainerId = _name.ContainerId, ExecId = _name.ExecId, Stdin = true };
        try
        {
            await _containerd.AskAsync(_containerd.Tasks.CloseIOAsync, request, cancellation);
        }
        catch (RuntimeUnavailableException silence)
        {
            throw new IOException(silence.Message, silence);
        }
    }

    public async Task CopyOutputAsync(Stream output, Stream errors, CancellationToken cancellation)
    {
        // As other engines do, a missing program says so where its errors would be.
        if (_startProblem is not null) await errors.WriteAsync(Encoding.UTF8.GetBytes(_startProblem + "\r\n"), cancellation);
        else await Task.WhenAll(_pipes.Output.CopyToAsync(output, cancellation), _pipes.Errors.CopyToAsync(errors, cancellation));
    }

    public Task ResizeAsync(int columns, int rows, CancellationToken cancellation) => Task.CompletedTask;

    public async Task<int?> ExitCodeAsync(CancellationToken cancellation)
    {
        if (_startProblem is not null) return StartFailures.ExitCode(_startProblem);
        var ended = await _containerd.AskAsync(_containerd.Tasks.WaitAsync, _name, cancellation, Timeout.InfiniteTimeSpan);
        return (int?)ended.Value?.ExitStatus;
    }

    /// <summary>containerd refuses to forget a command that still runs. That record then ends with the container.</summary>
    public async ValueTask DisposeAsync()
    {
        Task closing = EndInputAsync(CancellationToken.None).AsTask();
        await closing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _pipes.Dispose();
        Task forgetting = _containerd.AskAsync(_containerd.Tasks.DeleteProcessAsync, _name, CancellationToken.None);
        await forgetting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The command gets the user, variables, folder and capabilities of the container's own program.</summary>
    private static Any? DescribeProcess(Cri.ContainerStatusResponse container, IEnumerable<string> command)
    {
        JsonNode? info = container.Info.TryGetValue("info", out string? text) ? DeepJson.Parse(text) : null;
        if (info?["runtimeSpec"]?["process"] is not JsonObject process) return null;
        process["args"] = new JsonArray([.. command.Select(word => JsonValue.Create(word))]);
        process["terminal"] = false;
        return new Any { TypeUrl = ProcessType, Value = ByteString.CopyFromUtf8(process.ToJsonString()) };
    }

    /// <summary>
    /// Returns containerd's refusal, or null. It is not cancelled, because a start that is cancelled
    /// can leave a container that containerd cannot kill.
    /// </summary>
    private async Task<string?> LaunchAsync(Any process)
    {
        var request = new Processes.ExecRequest
        {
            ContainerId = _name.ContainerId,
            ExecId = _name.ExecId,
            Stdin = _pipes.InputPath,
            Stdout = _pipes.OutputPath,
            Stderr = _pipes.ErrorsPath,
            Spec = process,
        };
        var prepared = await _containerd.AskAsync(_containerd.Tasks.ExecAsync, request, CancellationToken.None);
        if (!prepared.Ok) return prepared.Message;

        var started = await _containerd.AskAsync(_containerd.Tasks.StartAsync, _name, CancellationToken.None);
        if (!started.Ok) _startProblem = started.Message;
        _pipes.HandOver();
        return null;
    }
}
