using System.Text.Json.Nodes;
using Hive.Context;

namespace Hive.Commands.Waiting;

/// <summary>Waits for objects, and prints their progress. If they fail, it prints the diagnosis.</summary>
internal static class RolloutWait
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(700);

    /// <summary>Carries out <c>--wait</c> after a command's writes. Returns the command's exit code.</summary>
    /// <param name="code">The result of the writes.</param>
    public static async Task<int> FinishAsync(
        CommandContext context, int code, IEnumerable<WaitTarget> written, WaitOptions options, CancellationToken cancellation)
    {
        if (code != 0 || !options.IsWanted) return code;
        WaitTarget[] targets = [.. written.Where(RolloutSurvey.CanJudge).Distinct()];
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
        var survey = new RolloutSurvey(context, goal, cancellation);
        var verdict = new WaitVerdict(goal == WaitGoal.Serving ? options : options with { Settle = TimeSpan.Zero });
        var shown = new Dictionary<WaitTarget, string>();
        long start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var states = new List<RolloutState>();
            foreach (var together in targets.GroupBy(target => target.Namespace)) states.AddRange(await survey.LookAsync([.. together]));
            // A Service without a text of its own is only as ready as the workloads behind it.
            bool isWell = states.All(state => state.Stage == RolloutStage.Done);
            foreach (RolloutState state in states.Where(one => isWell || one.Text.Length > 0)) Show(state, shown);

            verdict.Observe(states, TimeProvider.System.GetElapsedTime(start));
            if (verdict.IsSettled) return true;
            if (verdict.Failures.Count > 0) break;
            await Task.Delay(Pause, cancellation);
        }
        await ExplainAsync(survey, verdict.Failures);
        return false;
    }

    /// <summary>Prints a state if it differs from the last one that was shown.</summary>
    public static void Show(RolloutState state, Dictionary<WaitTarget, string> shown)
    {
        bool isNew = shown.GetValueOrDefault(state.Target, "") != state.Text;
        if (isNew) Console.WriteLine($"{state.Target}: {(state.Text.Length > 0 ? state.Text : "is ready")}");
        shown[state.Target] = state.Text;
    }

    public static async Task ExplainAsync(RolloutSurvey survey, IReadOnlyList<RolloutState> failures)
    {
        foreach (RolloutState state in failures) await Console.Error.WriteLineAsync($"hive: {state.Target} is not ready: {state.Text}");
        var found = new List<JsonObject>();
        foreach (RolloutState state in failures) found.AddRange(await survey.DiagnoseAsync(state.Target));

        JsonNode[] diagnoses = [.. found.DistinctBy(one => $"{one["rule"]} {one["object"]}").Select(one => one.DeepClone())];
        if (diagnoses.Length > 0)
        {
            DiagnosisText.PrintReport(new JsonObject { ["diagnoses"] = new JsonArray(diagnoses) }, "");
            return;
        }
        WaitTarget first = failures[0].Pods is [var pod, ..] ? WaitTarget.Of(pod) : failures[0].Target;
        Console.WriteLine($"No cause is known yet. {ShellCommand.Cite($"hive describe -n {first.Namespace} {first}")} shows its events.");
    }
}
