using System.Net.WebSockets;
using Hive.Client.Kubernetes;
using Hive.Commands.Streams;
using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Transfer.Reading;
using Hive.Transfer.Verdicts;

namespace Hive.Commands.Running;

/// <summary>Connects the user to the pod of <c>hive run</c> until its command has ended.</summary>
internal sealed class OneOffPod(CommandContext context, HiveObject job, WaitOptions wait, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly ObjectReader _reader = new(context.Client, job.Namespace, cancellation);

    /// <summary>Returns the exit code of the command.</summary>
    public async Task<int> FollowAsync(OneOff oneOff)
    {
        Pod pod = await AwaitStartAsync();
        bool isAttached = oneOff.TakesInput && await TryAttachAsync(pod, oneOff.HasTerminal);

        // Without a terminal, the log has the whole output. An attachment would miss the beginning.
        if (!isAttached || !oneOff.HasTerminal)
        {
            await ObjectCommands.FollowLogAsync(context, pod, cancellation);
        }
        return await AwaitEndAsync();
    }

    private static ContainerState? StateOf(Pod? pod) => pod?.Status.ContainerStatuses is [var only] ? only.State : null;

    /// <summary>Returns false if the command has ended before.</summary>
    private async Task<bool> TryAttachAsync(Pod pod, bool hasTerminal)
    {
        string query = hasTerminal ? "stdin=true&stdout=true&tty=true" : "stdin=true";
        string path = $"{ObjectReader.PathOf(pod)}/attach?{query}";
        (WebSocket? socket, ApiAnswer answer) = await context.Client.OpenSocketAsync(path, ExecCommand.Protocol, cancellation);
        if (socket is null)
        {
            if (StateOf(await FindAsync())?.Terminated is not null) return false;
            throw new RefusalException($"the input cannot reach the command: {answer.Message}");
        }
        if (hasTerminal) await Console.Error.WriteLineAsync("If you see no prompt, press Enter.");
        await ExecCommand.ConverseAsync(socket, takesInput: true, hasTerminal, cancellation);
        return true;
    }

    private async Task<Pod> AwaitStartAsync()
    {
        var survey = new RolloutSurvey(context.Client, WaitGoal.Started, ConsoleReporter.Instance, cancellation);
        var verdict = new WaitVerdict(wait.Timeout, wait.Settle);
        long start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            // The Job fails after its command has ended with an error, so the pod is read later and counts first.
            verdict.Observe(await survey.LookAsync([WaitTarget.Of(job)]), TimeProvider.System.GetElapsedTime(start));
            Pod? pod = await FindAsync();
            if (StateOf(pod) is { Running: not null } or { Terminated: not null }) return pod!;
            if (verdict.Failures.Count > 0)
            {
                await RolloutWait.ExplainAsync(context, verdict.Failures, cancellation);
                throw new RefusalException("the command has not started");
            }
            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>The command may run for hours, and its log may break off before. So this has no limit.</summary>
    private async Task<int> AwaitEndAsync()
    {
        while (true)
        {
            Pod pod = await FindAsync() ?? throw new RefusalException("the pod is gone, so the result of the command is unknown");
            if (StateOf(pod)?.Terminated is { } end)
            {
                if (end.Message.Length > 0) await Console.Error.WriteLineAsync(TerminalText.Line($"hive: {end.Message}"));
                return end.ExitCode;
            }
            if (pod.Status.Phase == PodPhase.Failed) throw new RefusalException($"the pod has failed: {pod.Status.Message}");
            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>Returns null if the Job has no pod. It waits for a queen until the timeout, because giving up ends the command.</summary>
    private async Task<Pod?> FindAsync()
    {
        long start = TimeProvider.System.GetTimestamp();
        string selector = $"{ComposeNames.ServiceLabel}={job.Metadata.Labels[ComposeNames.ServiceLabel]}";
        while (true)
        {
            try
            {
                return (await _reader.ListAsync<Pod>(selector)).FirstOrDefault();
            }
            catch (RefusalException refusal) when (refusal.IsPassing && TimeProvider.System.GetElapsedTime(start) < wait.Timeout)
            {
                await Console.Error.WriteLineAsync(TerminalText.Line($"Warning: {refusal.Message}"));
                await Task.Delay(Pause, cancellation);
            }
        }
    }
}
