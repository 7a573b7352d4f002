using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer;
using Hive.Transfer.Copying;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Operations;

/// <summary>
/// Hands a workflow to the leader, and prints its progress. If the leader cannot take it, this process runs the same steps.
/// Each method returns the command's exit code.
/// </summary>
internal sealed class OperationFollower(KubernetesClient client, CancellationToken cancellation)
{
    private const int MethodNotAllowed = 405;
    private const int TooLarge = 413;
    private const int NotUpgraded = 501;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>The objects that the workflow restores. Null if it restores none.</summary>
    public CopyPlan? Plan { get; init; }

    /// <summary>Reads the backup if the leader cannot.</summary>
    public IBackupSteps? Backups { get; init; }

    public static string PathOf(string id) => $"{OperationRequest.Path}/{Uri.EscapeDataString(id)}";

    public Task<int> RunAsync(Workflow workflow) => RunAsync(new OperationRequest(workflow));

    public async Task<int> RunAsync(OperationRequest request)
    {
        if (await TryBeginAsync(request) is not { } begun) return await RunHereAsync(request);
        OperationView last = await FollowAsync(begun, hasPatience: request.Workflow.OutlastsObstacles());
        if (last.State != OperationState.NeedsClient) return CodeOf(last, request.Cancels);

        ConsoleReporter.Instance.Warn($"the leader cannot read this backup, so keep this command running: {last.Reason}");
        return await RunHereAsync(request);
    }

    /// <summary>Returns the last state that it has seen.</summary>
    /// <param name="hasPatience">False gives up on an obstacle that lasts.</param>
    public async Task<OperationView> FollowAsync(OperationView view, bool hasPatience)
    {
        using var printer = new OperationPrinter();
        try
        {
            while (true)
            {
                printer.Show(view);
                bool hasWaitedEnough = !hasPatience && view.HinderedSeconds > OperationLimits.CommandPatience.TotalSeconds;
                if (hasWaitedEnough) ConsoleReporter.Instance.Complain($"{view.Reason}. {GoesOn(view)}");
                if (view.HasEnded || hasWaitedEnough) return view;
                view = await LookAsync(view);
            }
        }
        catch (OperationCanceledException)
        {
            printer.Dispose();
            ConsoleReporter.Instance.Warn(GoesOn(view));
            throw;
        }
    }

    /// <summary>Returns the exit code, and prints the cause of a failure that has no line yet.</summary>
    public static int CodeOf(OperationView last, bool cancels)
    {
        bool hasError = last.Lines.Any(line => line.Kind == LineKind.Error);

        // An operation that another one has replaced is cancelled too, but with an error.
        bool isSuccess = cancels ? last.State == OperationState.Cancelled && !hasError : last.State == OperationState.Done;
        if (isSuccess) return 0;
        if (last.HasEnded && !hasError) ConsoleReporter.Instance.Complain(last.Reason ?? $"operation {last.Id} was cancelled");
        return CommandContext.Failed;
    }

    private static string GoesOn(OperationView view)
    {
        string follow = ShellCommand.Cite($"hive operation follow {view.Id}");
        string cancel = view.CanCancel ? $", and {ShellCommand.Cite($"hive operation cancel {view.Id}")} ends it" : "";
        return $"The leader goes on with this work. {follow} shows its progress{cancel}";
    }

    /// <summary>Returns null if the queens have an earlier release, or do not take this work from this user.</summary>
    private async Task<OperationView?> TryBeginAsync(OperationRequest request)
    {
        byte[]? attachment = Plan is null ? null : CopyPlanCodec.Write(Plan);
        ApiAnswer? answer = attachment is null || CopyPlanCodec.IsSmall(attachment)
            ? await client.CreateAsync(OperationRequest.Path, OperationJson.ToNode(request with { Attachment = attachment }), cancellation)
            : null;
        if (answer is null or { Code: TooLarge })
        {
            ConsoleReporter.Instance.Warn("this work is too large for the leader's record, so keep this command running");
            return null;
        }
        if (answer.Code is OperationRefusal.Forbidden or OperationRefusal.NotFound or MethodNotAllowed or NotUpgraded) return null;
        return OperationJson.ReadAnswer<OperationView>(VolumeObjects.Demand(answer));
    }

    /// <summary>Outlasts an election, and a short loss of the majority.</summary>
    private async Task<OperationView> LookAsync(OperationView last)
    {
        long began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            await Task.Delay(Pause, cancellation);
            ApiAnswer answer = await client.GetAsync(PathOf(last.Id), cancellation);
            try
            {
                return OperationJson.ReadAnswer<OperationView>(VolumeObjects.Demand(answer));
            }
            catch (VolumeFailure failure) when (failure.IsPassing)
            {
                bool hasWaitedEnough = TimeProvider.System.GetElapsedTime(began) > OperationLimits.CommandPatience;
                if (hasWaitedEnough) throw new VolumeFailure($"{failure.Message}. {GoesOn(last)}");
            }
        }
    }

    private async Task<int> RunHereAsync(OperationRequest request)
    {
        using var printer = new OperationPrinter();
        using var site = new ApiSite(client) { Plan = Plan, Backups = Backups };
        try
        {
            OperationView last = await new LocalOperation(printer.Show).RunAsync(request, site, cancellation);
            if (!last.HasEnded) ConsoleReporter.Instance.Complain($"{last.Reason}. Repeat this command later");
            return CodeOf(last, request.Cancels);
        }
        catch (OperationCanceledException)
        {
            printer.Dispose();
            ConsoleReporter.Instance.Warn("the leader does not have this work, so it may be half done. Repeat this command");
            throw;
        }
    }
}
