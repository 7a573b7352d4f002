namespace Hive.Transfer.Copying;

/// <summary>Tells the results of a copy. Each method returns the number of objects that are not as the plan wanted.</summary>
internal static class CopyReport
{
    public static int TellUndo(CopyPlan plan, IReadOnlyList<CopyResult> all, IReporter reporter)
    {
        static bool HasFailed(CopyResult result) => result.Outcome is CopyOutcome.Differs or CopyOutcome.Waits or CopyOutcome.Failed;

        CopyResult[] results = [.. all.IntersectBy(plan.Changes.Select(step => step.Object.Key), result => result.Object.Key)];
        foreach (CopyResult result in results.Where(result => result.Note.Length > 0))
        {
            reporter.Say($"! {result.Object.Title}: {(HasFailed(result) ? "not restored: " : "")}{result.Note}");
        }
        int deleted = results.Count(result => result.Outcome == CopyOutcome.Deleted);
        int failed = results.Count(HasFailed);
        reporter.Say($"{Count(results.Length - deleted - failed)} restored{Further(deleted, "deleted")}{Further(failed, "not changed")}.");
        return failed + plan.Steps.Count(step => step.Action == CopyAction.Refuse);
    }

    public static int TellRestore(IReadOnlyList<CopyResult> results, IReporter reporter)
    {
        int CountOf(params CopyOutcome[] outcomes) => results.Count(result => outcomes.Contains(result.Outcome));

        foreach (CopyResult result in results.Where(result => result is { Note.Length: > 0, Outcome: not CopyOutcome.Derived }))
        {
            reporter.Say($"{result.Object}: {result.Note}");
        }
        int left = CountOf(CopyOutcome.Present, CopyOutcome.Differs);
        reporter.Say($"Objects: {CountOf(CopyOutcome.Copied)} restored, {left} left as they are");
        return CountOf(CopyOutcome.Failed, CopyOutcome.Waits);
    }

    public static string Count(int objects) => $"{objects} object{(objects == 1 ? "" : "s")}";

    public static string Further(int count, string what) => count > 0 ? $", {count} {what}" : "";
}
