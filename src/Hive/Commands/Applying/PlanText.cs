using Hive.Control.Rehearsals;
using Hive.Diagnoses;
using Hive.Features.Plans;
using Hive.Terminal;
using Hive.Timeline;

namespace Hive.Commands.Applying;

/// <summary>Prints the result of a plan as a summary that fits one screen. <c>--output json</c> has all of it.</summary>
internal static class PlanText
{
    private const int MostObjects = 8;
    private const int MostFields = 10;
    private const int MostRows = 5;
    private const int MostNodes = 3;
    private const int LongestLine = 160;
    private const string Rest = "--output json lists all";

    public static void WriteChanges(TextWriter output, IReadOnlyList<AppliedObject> applied)
    {
        if (applied.Count == 0) return;
        foreach (AppliedObject one in applied.Where(one => one.IsDeleted)) output.WriteLine($"- {one.Label} would be deleted");
        // Changed objects come first, because they may break what runs.
        AppliedObject[] changed = [.. applied.Where(one => one.IsNew || one.Changes.Count > 0).OrderBy(one => one.IsNew)];
        int fieldsEach = Math.Max(1, MostFields / Math.Max(1, changed.Count(one => !one.IsNew)));
        foreach (AppliedObject one in changed.Take(MostObjects))
        {
            output.WriteLine(one.IsNew ? $"+ {one.Label} would be created" : $"~ {one.Label} would change");
            string[] lines = [.. DifferenceText.Lines(one.Changes)];
            foreach (string line in lines.Take(fieldsEach))
            {
                output.WriteLine(line.Length > LongestLine ? $"{line[..LongestLine]}..." : line);
            }
            if (lines.Length > fieldsEach) output.WriteLine($"    ... and {lines.Length - fieldsEach} more lines");
        }
        if (changed.Length > MostObjects) output.WriteLine($"... and {changed.Length - MostObjects} more; {Rest}");
        int same = applied.Count(one => !one.IsDeleted) - changed.Length;
        if (same > 0) output.WriteLine($"{same} object{(same == 1 ? "" : "s")} would not change");
        output.WriteLine();
    }

    public static void WriteResult(TextWriter output, PlanAnswer plan)
    {
        PodForecast[] starting = plan.PodsWith(PodFate.Starts), pending = plan.PodsWith(PodFate.Pending);
        PodForecast[] ending = plan.PodsWith(PodFate.Ends), failing = plan.PodsWith(PodFate.Fails);
        Table(output, "These pods would start:", ["POD", "NODE"], [.. starting.Select(pod => Row.Of(pod, pod.Node))], MostNodes);
        Table(output, "These pods would end:", ["POD", "NODE"], [.. ending.Select(pod => Row.Of(pod, pod.Node))], MostNodes);
        Table(output, "These pods would not become ready:", ["POD", "WHY"], [.. failing.Select(pod => Row.Of(pod, pod.Reason))]);
        Table(output, "These pods would find no node:", ["POD", "WHY"], [.. pending.Select(pod => Row.Of(pod, pod.Reason))]);
        Table(output, "These would not get all their pods:", ["WORKLOAD", "WHY"], [.. plan.Refused.Select(Row.Of)]);
        Diagnoses(output, plan.Diagnoses);
        Readers(output, plan.Readers);
        long waiting = pending.Length + plan.Refused.Sum(workload => (long)workload.HeldBack);
        if (plan.Note is not null) output.WriteLine($"Outside this change, {plan.Note}.");
        if (plan.Stopped.Length > 0) output.WriteLine($"This plan is incomplete. It was stopped because {plan.Stopped}.");
        else if (plan.Settled == false)
        {
            output.WriteLine("After 15 minutes the cluster would still be changing, because pods are created again and again.");
        }
        string unready = failing.Length > 0 ? $", {failing.Length} would not become ready" : "";
        output.WriteLine(plan.Pods.Count + plan.Refused.Count == 0
            ? "No pod would start or end."
            : $"{starting.Length} would start, {ending.Length} would end, {waiting} would stay pending{unready}. Nothing was changed.");
    }

    /// <summary>True if the plan is incomplete, or the change would cause trouble.</summary>
    public static bool HasTrouble(PlanAnswer plan) => plan.Stopped.Length > 0 || plan.Refused.Count > 0 || plan.Diagnoses.Count > 0
        || plan.Pods.Any(pod => pod.Fate is PodFate.Pending or PodFate.Fails);

    private static void Table(TextWriter output, string title, string[] columns, Row[] all, int mostValues = 1)
    {
        if (all.Length == 0) return;
        string[][] rows = all.Length <= MostRows
            ? [.. all.Select(row => Cells([row], mostValues))]
            : [.. all.GroupBy(row => (row.Namespace, row.Workload)).Select(alike => Cells([.. alike], mostValues))];
        output.WriteLine(title);
        Output.Columns(output, ["NAMESPACE", .. columns], [.. rows.Take(MostRows)]);
        if (rows.Length > MostRows) output.WriteLine($"... and {rows.Length - MostRows} more; {Rest}");
        output.WriteLine();
    }

    private static string[] Cells(Row[] alike, int mostValues)
    {
        string[] values = [.. alike.Select(row => row.Value).Distinct().Order(StringComparer.Ordinal)];
        return
        [
            alike[0].Namespace,
            alike.Length == 1 ? alike[0].Name : $"{alike.Length} of {alike[0].Workload}",
            string.Join(", ", values.Take(mostValues)) + (values.Length > mostValues ? $" and {values.Length - mostValues} more" : ""),
        ];
    }

    private static void Diagnoses(TextWriter output, IReadOnlyList<Diagnosis> diagnoses)
    {
        if (diagnoses.Count == 0) return;
        output.WriteLine("The change would cause trouble:");
        foreach (Diagnosis diagnosis in diagnoses.Take(MostRows))
        {
            ObjectName subject = diagnosis.Subject;
            string space = subject.Namespace.Length > 0 ? $" in {subject.Namespace}" : "";
            output.WriteLine($"  {subject.Kind.ToLowerInvariant()}/{subject.Name}{space} {diagnosis.Summary}");
            if (!diagnosis.Summary.Contains(diagnosis.Cause, StringComparison.Ordinal)) output.WriteLine($"    {diagnosis.Cause}");
        }
        if (diagnoses.Count > MostRows) output.WriteLine($"  ... and {diagnoses.Count - MostRows} more; {Rest}");
        output.WriteLine();
    }

    private static void Readers(TextWriter output, IReadOnlyList<string> readers)
    {
        if (readers.Count == 0) return;
        output.WriteLine("These would get the new values:");
        foreach (string reader in readers.Take(MostRows)) output.WriteLine($"  {reader}");
        if (readers.Count > MostRows) output.WriteLine($"  ... and {readers.Count - MostRows} more; {Rest}");
        output.WriteLine();
    }

    /// <param name="Value">The last column: a node or a reason.</param>
    private sealed record Row(string Namespace, string Name, string Workload, string Value)
    {
        /// <summary>A server of an earlier release names no workload, so each of its pods keeps its own row.</summary>
        public static Row Of(PodForecast pod, string value) =>
            new(pod.Namespace, pod.Name, pod.Workload.Length > 0 ? pod.Workload : pod.Name, value);

        public static Row Of(RefusalForecast refusal) => new(refusal.Namespace, refusal.Workload, refusal.Workload, refusal.Reason);
    }
}
