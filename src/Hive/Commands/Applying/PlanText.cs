using System.Text.Json.Nodes;
using Hive.Terminal;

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

    public static void WriteResult(TextWriter output, JsonObject plan)
    {
        JsonObject[] starting = Pods(plan, "starts"), pending = Pods(plan, "pending"), ending = Pods(plan, "ends"),
            failing = Pods(plan, "fails"), refused = Rows(plan, "refused");
        Table(output, "These pods would start:", ["POD", "NODE"], starting, "node");
        Table(output, "These pods would end:", ["POD", "NODE"], ending, "node");
        Table(output, "These pods would not become ready:", ["POD", "WHY"], failing, "reason");
        Table(output, "These pods would find no node:", ["POD", "WHY"], pending, "reason");
        Table(output, "These would not get all their pods:", ["WORKLOAD", "WHY"], refused, "reason");
        Diagnoses(output, Rows(plan, "diagnoses"));
        Readers(output, plan["readers"] as JsonArray ?? []);
        long waiting = pending.Length + refused.Sum(workload => (long?)workload["heldBack"] ?? 0);
        if (plan["note"] is { } note) output.WriteLine($"Outside this change, {note}.");
        if ($"{plan["stopped"]}" is { Length: > 0 } why) output.WriteLine($"This plan is incomplete. It was stopped because {why}.");
        else if (!(bool)(plan["settled"] ?? true))
        {
            output.WriteLine("After 15 minutes the cluster would still be changing, because pods are created again and again.");
        }
        string unready = failing.Length > 0 ? $", {failing.Length} would not become ready" : "";
        output.WriteLine(Rows(plan, "pods").Length + refused.Length == 0
            ? "No pod would start or end."
            : $"{starting.Length} would start, {ending.Length} would end, {waiting} would stay pending{unready}. Nothing was changed.");
    }

    /// <summary>True if the plan is incomplete, or the change would cause trouble.</summary>
    public static bool HasTrouble(JsonObject plan) => $"{plan["stopped"]}".Length > 0
        || Pods(plan, "pending").Length + Pods(plan, "fails").Length + Rows(plan, "refused").Length + Rows(plan, "diagnoses").Length > 0;

    private static void Table(TextWriter output, string title, string[] columns, JsonObject[] pods, string field)
    {
        if (pods.Length == 0) return;
        string[][] rows = pods.Length <= MostRows
            ? [.. pods.Select(pod => Row([pod], field))]
            : [.. pods.GroupBy(pod => ($"{pod["namespace"]}", $"{pod["workload"] ?? pod["name"]}"))
                .Select(alike => Row([.. alike], field))];
        output.WriteLine(title);
        Output.Columns(output, ["NAMESPACE", .. columns], [.. rows.Take(MostRows)]);
        if (rows.Length > MostRows) output.WriteLine($"... and {rows.Length - MostRows} more; {Rest}");
        output.WriteLine();
    }

    private static string[] Row(JsonObject[] alike, string field)
    {
        string[] values = [.. alike.Select(pod => $"{pod[field]}").Distinct().Order(StringComparer.Ordinal)];
        int shown = field == "node" ? MostNodes : 1;
        return
        [
            $"{alike[0]["namespace"]}",
            alike.Length == 1 ? $"{alike[0]["name"]}" : $"{alike.Length} of {alike[0]["workload"]}",
            string.Join(", ", values.Take(shown)) + (values.Length > shown ? $" and {values.Length - shown} more" : ""),
        ];
    }

    private static void Diagnoses(TextWriter output, JsonObject[] diagnoses)
    {
        if (diagnoses.Length == 0) return;
        output.WriteLine("The change would cause trouble:");
        foreach (JsonObject diagnosis in diagnoses.Take(MostRows))
        {
            JsonNode? subject = diagnosis["object"];
            string space = $"{subject?["namespace"]}" is { Length: > 0 } given ? $" in {given}" : "";
            output.WriteLine($"  {$"{subject?["kind"]}".ToLowerInvariant()}/{subject?["name"]}{space} {diagnosis["summary"]}");
            string cause = $"{diagnosis["cause"]}";
            if (!$"{diagnosis["summary"]}".Contains(cause, StringComparison.Ordinal)) output.WriteLine($"    {cause}");
        }
        if (diagnoses.Length > MostRows) output.WriteLine($"  ... and {diagnoses.Length - MostRows} more; {Rest}");
        output.WriteLine();
    }

    private static void Readers(TextWriter output, JsonArray readers)
    {
        if (readers.Count == 0) return;
        output.WriteLine("These would get the new values:");
        foreach (JsonNode? reader in readers.Take(MostRows)) output.WriteLine($"  {reader}");
        if (readers.Count > MostRows) output.WriteLine($"  ... and {readers.Count - MostRows} more; {Rest}");
        output.WriteLine();
    }

    private static JsonObject[] Rows(JsonObject plan, string name) => [.. (plan[name] as JsonArray ?? []).OfType<JsonObject>()];

    private static JsonObject[] Pods(JsonObject plan, string fate) => [.. Rows(plan, "pods").Where(pod => (string?)pod["fate"] == fate)];
}
