using Hive.Transfer.Copying;
using Hive.Transfer.Moving;

namespace Hive.Commands.Moving;

/// <summary>Writes what an import will do, and what it has done. Pure.</summary>
internal static class ImportReport
{
    /// <summary>Longer lists of names are cut, unless they name problems.</summary>
    private const int MostNames = 12;

    public static void WritePlan(TextWriter output, ImportPlan plan)
    {
        WriteRunning(output, plan);
        Section(output, "Hive replaces", plan.Replaced.GroupBy(one => one.Component).OrderBy(same => same.Key.Name, StringComparer.Ordinal)
            .SelectMany(same => Entry($"{same.Key.Name} ({Count(same.Count(), "object")}): {same.Key.Instead}",
                same.Select(one => one.Object).Where(item => item is { IsWorkload: true, IsRevision: false }).Select(item => $"{item}"))));
        Remarks(output, "Will not work", plan, RemarkKind.WillNotWork);
        Remarks(output, "Changed in the copy", plan, RemarkKind.Changed);
        Remarks(output, "To check", plan, RemarkKind.Check);
        Section(output, "Data that is left out",
            plan.Account.LeftOut.Where(entry => !entry.IsProblem).Select(entry => $"{entry.Subject}: {entry.Reason}"));
        Section(output, "Stopping pods in the old cluster can delete their data. Run these commands first",
            plan.Safeguards.Distinct().SelectMany(guard => Entry(guard.Danger, [guard.Command])));
        Section(output, "Waits for data. For each claim, stop its pods in the old cluster, and then run its command",
            plan.Awaited.SelectMany(data => Entry($"{data.Claim}{(data.Advice.Length > 0 ? ": " : "")}{data.Advice}", [data.Command])));
    }

    /// <returns>True if nothing is left for another import.</returns>
    public static bool WriteResults(TextWriter output, IReadOnlyList<CopyResult> results)
    {
        IEnumerable<string> Notes(CopyOutcome outcome) => results.Where(result => result.Outcome == outcome && result.Note.Length > 0)
            .GroupBy(result => result.Note).SelectMany(same => Entry(same.Key, Cut([.. same.Select(result => $"{result.Object}")])));
        int Of(CopyOutcome outcome) => results.Count(result => result.Outcome == outcome);
        Section(output, "Copied with a change", Notes(CopyOutcome.Copied));
        Section(output, "Different in Hive, and left as they are. --overwrite replaces them",
            results.Where(result => result.Outcome == CopyOutcome.Differs).Select(result => $"{result.Object}"));
        Section(output, "Not finished", Notes(CopyOutcome.Waits));
        Section(output, "Refused", Notes(CopyOutcome.Failed));
        int present = Of(CopyOutcome.Present) + Of(CopyOutcome.Differs), left = Of(CopyOutcome.Waits) + Of(CopyOutcome.Failed);
        output.WriteLine($"{Count(Of(CopyOutcome.Copied), "object")} copied, {present} already in Hive"
            + (left > 0 ? $", {left} left. Remove the causes, and run the same command again." : "."));
        return left == 0;
    }

    public static string Count(int count, string word) => $"{count} {word}{(count == 1 ? "" : "s")}";

    private static void WriteRunning(TextWriter output, ImportPlan plan)
    {
        HashSet<string> broken = [.. plan.Remarks.Where(remark => remark.Kind == RemarkKind.WillNotWork).Select(remark => remark.Subject)];
        ILookup<string, string> awaited = plan.Awaited.ToLookup(data => data.Claim.Namespace, data => data.Claim.Name);
        IEnumerable<string> Describe(IGrouping<string, SavedObject> space)
        {
            IEnumerable<string> releases = space.Select(Components.RecordedRelease).OfType<(string, string Name)>().Distinct()
                .Select(release => $"Helm release {release.Name}");
            IEnumerable<string> workloads = space
                .Where(item => item is { IsWorkload: true, IsRevision: false } && !CopyForms.IsFinishedJob(item)
                    && !broken.Contains($"{item}"))
                .Select(item => $"{item.Kind} {item.Name}" + ($"{item.Spec["suspend"]}" == "true" ? " (suspended)"
                    : awaited[space.Key].Any(claim => Uses(item, claim)) ? " (waits for data)" : ""));
            string[] names = [.. releases, .. workloads];
            return names.Length == 0 ? [] : Entry($"{space.Key} ({Count(space.Count(), "object")})", Cut(names));
        }
        Section(output, "Will run", plan.Objects.Where(item => item.Namespace.Length > 0).GroupBy(item => item.Namespace)
            .OrderBy(space => space.Key, StringComparer.Ordinal).SelectMany(Describe));
    }

    private static bool Uses(SavedObject workload, string claim) =>
        workload.PodSpec.Items("volumes").Any(volume => $"{volume["persistentVolumeClaim"]?["claimName"]}" == claim)
        || OldData.IsMadeBy(workload, claim);

    private static void Remarks(TextWriter output, string title, ImportPlan plan, RemarkKind kind) => Section(output, title, plan.Remarks
        .Where(remark => remark.Kind == kind).GroupBy(remark => remark.Text, remark => remark.Subject)
        .SelectMany(same => Entry(same.Key, kind == RemarkKind.Changed ? Cut([.. same]) : same)));

    private static string[] Cut(string[] names) =>
        names.Length <= MostNames ? names : [.. names[..MostNames], $"and {names.Length - MostNames} more"];

    private static IEnumerable<string> Entry(string head, IEnumerable<string> lines) => lines.Select(line => "  " + line).Prepend(head);

    private static void Section(TextWriter output, string title, IEnumerable<string> content)
    {
        string[] lines = [.. content];
        if (lines.Length == 0) return;
        output.WriteLine(title + ":");
        // A line break in a text of the old cluster could pose as a command to run.
        foreach (string line in lines) output.WriteLine("  " + TerminalText.Line(line));
        output.WriteLine();
    }
}
