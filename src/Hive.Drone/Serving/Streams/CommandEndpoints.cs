using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Shell;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Drone.Serving.Streams;

/// <summary>
/// Serves <c>/exec/NAMESPACE/POD/CONTAINER</c> and <c>/attach/NAMESPACE/POD/CONTAINER</c>. The
/// queens have already checked the user's permission.
/// </summary>
internal sealed class CommandEndpoints(IContainerRuntime runtime, ContainerPauses pauses)
{
    /// <summary>
    /// How long a command may still read its input after the client has left. Before version 5, a
    /// WebSocket can end the input only by closing, and Ansible copies files in that way.
    /// </summary>
    private static readonly TimeSpan InputGrace = TimeSpan.FromSeconds(30);

    /// <returns>Empty if the request was answered, otherwise the reason why it is refused.</returns>
    public async Task<(int Code, string Reason)> ExecAsync(HttpContext context, PodView pod, string container)
    {
        if (CommandOptions.TryRead(context.Request.Query, out string problem) is not { } options) return (400, problem);
        if (options.Command.IsEmpty) return (400, "you must specify at least one command for the container");
        if (!StreamUpgrade.IsWebSocket(context.Request) && !StreamUpgrade.IsSpdy(context.Request)) return (400, "Upgrade request required");
        if (Running(pod, container) is not { } running) return (500, $"container not found (\"{container}\")");
        await using CommandStreams? client = await CommandStreams.AcceptAsync(context, options);
        if (client is null) return default;
        var command = new CommandSpec(options.Command, options.Input, options.Terminal);

        // No runtime starts a command in a container that is frozen for a snapshot.
        await pauses.EndOf(running.RuntimeId).WaitAsync(context.RequestAborted);
        await CarryAsync(over => runtime.StartCommandAsync(running.RuntimeId, command, over), client,
            reportsExitCode: true, grace: options is { Input: true, Terminal: false } ? InputGrace : TimeSpan.Zero, context.RequestAborted);
        return default;
    }

    /// <inheritdoc cref="ExecAsync"/>
    public async Task<(int Code, string Reason)> AttachAsync(HttpContext context, PodView pod, string container)
    {
        if (CommandOptions.TryRead(context.Request.Query, out string problem) is not { } options) return (400, problem);
        if (!StreamUpgrade.IsWebSocket(context.Request) && !StreamUpgrade.IsSpdy(context.Request)) return (400, "Upgrade request required");
        if (Running(pod, container) is not { } running)
        {
            return (500, $"container {container} not found in pod {pod.Desired!.Name}_{pod.Desired.Namespace}");
        }
        await using CommandStreams? client = await CommandStreams.AcceptAsync(context, options);
        if (client is null) return default;
        await CarryAsync(over => runtime.AttachAsync(running.RuntimeId, options.Input, over), client,
            reportsExitCode: false, grace: TimeSpan.Zero, context.RequestAborted);
        return default;
    }

    private static async Task CarryAsync(
        Func<CancellationToken, Task<Opened<IContainerSession>>> open, CommandStreams client, bool reportsExitCode, TimeSpan grace,
        CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource();
        using CancellationTokenRegistration aborted = cancellation.Register(() => over.CancelAfter(grace));
        Opened<IContainerSession> opened;
        try
        {
            opened = await open(over.Token);
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or InvariantViolation))
        {
            // kubectl takes an end without a status for success.
            opened = Opened<IContainerSession>.Failed(failure.Message);
        }
        if (opened.Value is not { } session)
        {
            await client.ReportAsync(CommandCarrier.Failure(opened.Problem), cancellation);
            return;
        }
        using CancellationTokenRegistration closed = client.Gone.Register(() => over.CancelAfter(grace));
        await using (session) await CommandCarrier.RunAsync(session, client, reportsExitCode, over.Token);
    }

    private static ObservedContainer? Running(PodView pod, string container) =>
        pod.Observed?.Latest(container) is { Phase: ContainerPhase.Running } running ? running : null;
}
