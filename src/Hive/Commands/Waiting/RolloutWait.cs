using Hive.Context;
using Hive.Diagnoses;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Transfer.Verdicts;

namespace Hive.Commands.Waiting;

/// <summary>Waits for objects, and prints their progress. If they fail, it prints the diagnosis.</summary>
internal static class RolloutWait
{
    /// <summary>Carries out <c>--wait</c> after a command's writes. Returns the command's exit code.</summary>
    /// <param name="code">The result of the writes.</param>
    public static async Task<int> FinishAsync(
        CommandContext context, int code, IEnumerable<WaitTarget> written, WaitOptions options, CancellationToken cancellation)
    {
        if (code != 0 || !options.IsWanted) return code;
        WaitTarget[] targets = [.. written.Where(target => target.CanBeJudged()).Distinct()];
        if (targets.Length == 0)
        {
            Console.WriteLine("There is no workload, Service or Ingress to wait for.");
            return 0;
        }
        if (!await UntilAsync(context, targets, WaitGoal.Serving, options, cancellation)) return CommandContext.Failed;
        Console.WriteLine("Ready.");
        return 0;
    }

    /// <summary>Returns false if the goal was missed.</summary>
    public static async Task<bool> UntilAsync(
        CommandContext context, WaitTarget[] targets, WaitGoal goal, WaitOptions options, CancellationToken cancellation)
    {
        var survey = new RolloutSurvey(context.Client, goal, ConsoleReporter.Instance, cancellation);
        var verdict = new WaitVerdict(options.Timeout, goal == WaitGoal.Serving ? options.Settle : TimeSpan.Zero);
        IReadOnlyList<RolloutState> failures = await survey.AwaitAsync(targets, verdict);
        if (failures.Count > 0) await ExplainAsync(context, failures, cancellation);
        return failures.Count == 0;
    }

    public static async Task ExplainAsync(CommandContext context, IReadOnlyList<RolloutState> failures, CancellationToken cancellation)
    {
        foreach (RolloutState state in failures) await Console.Error.WriteLineAsync($"hive: {state.Target} is not ready: {state.Text}");
        var reader = new RolloutReader(context.Client, cancellation);
        List<Diagnosis> found = [];
        foreach (RolloutState state in failures) found.AddRange(Report.Read(await reader.ReadReportAsync(state.Target)).Diagnoses);

        Diagnosis[] diagnoses = [.. found.DistinctBy(one => (one.Rule, one.Subject))];
        if (diagnoses.Length > 0)
        {
            DiagnosisText.PrintReport(new Report(diagnoses, Diagnoses.Health.Troubled, Note: "", Unreadable: []), title: "");
            return;
        }
        WaitTarget first = failures[0].Target;
        if (failures[0].Pods is [var pod, ..]) first = new WaitTarget("v1", "Pod", first.Namespace, pod.Name);
        Console.WriteLine($"No cause is known yet. {ShellCommand.Cite($"hive describe -n {first.Namespace} {first}")} shows its events.");
    }
}
