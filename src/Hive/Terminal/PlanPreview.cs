using Hive.Timeline;
using Hive.Transfer.Copying;

namespace Hive.Terminal;

/// <summary>Prints the plan of an undelete, rollback, restore or import, and asks for the rights that it gives.</summary>
internal static class PlanPreview
{
    /// <param name="shows">Selects the steps. Default: all.</param>
    public static void Write(TextWriter output, CopyPlan plan, Func<CopyStep, bool>? shows = null)
    {
        bool namesSpaces = plan.Steps.Select(step => step.Object.Namespace).Except([""]).Skip(1).Any();
        foreach (CopyStep step in plan.Steps.Where(shows ?? (_ => true)))
        {
            string title = step.Object.Title + (namesSpaces && step.Object.Namespace.Length > 0 ? $" in {step.Object.Namespace}" : "");
            foreach (string line in LinesOf(step, title)) output.WriteLine(TerminalText.Line(line));
            if (step.Action == CopyAction.Replace && HelmRelease.Recorded(step.Object.Json) is null)
            {
                DifferenceText.WriteFields(output, FieldChanges.OfObject(step.Present!.Json, step.Next!));
            }
        }
    }

    /// <summary>Returns the plan, or without consent the plan without the roles and bindings that it brings back.</summary>
    public static CopyPlan AskForRights(CopyPlan plan)
    {
        if (!plan.Grants.Any()) return plan;
        bool agrees = Confirmation.Ask("Give these rights back?", "roles and bindings are left out");
        return agrees ? plan : plan.WithoutGrants("it gives rights, which needs --yes");
    }

    private static IEnumerable<string> LinesOf(CopyStep step, string title) => step.Action switch
    {
        CopyAction.Keep or CopyAction.Derive => [],
        CopyAction.KeepOther => [$"! {title}: has other content now, which stays; --overwrite replaces it"],
        CopyAction.Leave => [$"! {title}: {step.Note}"],
        CopyAction.Refuse or CopyAction.Wait => [$"! {title}: cannot be restored: {step.Note}"],
        CopyAction.Create or CopyAction.Finish or CopyAction.Replace or CopyAction.Delete or _ =>
            Effects(step).Select(effect => "    " + effect).Prepend(Head(step, title)),
    };

    private static string Head(CopyStep step, string title)
    {
        char sign = step.Present is null ? '+' : step.Saved is null ? '-' : '~';
        if (HelmRelease.Recorded(step.Object.Json) is { } release) return $"{sign} {title}  (a record of the Helm release {release})";
        return $"{sign} {title}{(step is { Object.IsClaim: true, Saved: null } ? "  (with its volume and the data in it)" : "")}";
    }

    private static IEnumerable<string> Effects(CopyStep step)
    {
        if (step.Action == CopyAction.Finish) yield return "an interrupted command has created it; it gets its status and owners";
        if (step.Note.Length > 0) yield return step.Note;
        if (step.Grant is { } grant) yield return grant;
        foreach (FreedObject freed in step.Frees) yield return $"{freed.Dependent.Title} stays, without its owner {freed.Owner.Title}";
        if (step.Action != CopyAction.Delete) yield break;
        foreach (SavedObject item in step.Ends.Skip(1)) yield return $"{item.Title} is deleted with it";
    }
}
