using Hive.Diagnoses;
using Hive.Terminal;
using Hive.Timeline;

namespace Hive.Commands;

/// <summary>Prints the diagnoses of a report.</summary>
internal static class DiagnosisText
{
    private const int ShownNames = 5;

    /// <param name="title">What was asked about. Empty for all that the caller may read.</param>
    public static void PrintReport(Report report, string title)
    {
        foreach (string line in Lines(report, title)) Console.WriteLine(line);
    }

    public static IEnumerable<string> Lines(Report report, string title)
    {
        IReadOnlyList<Diagnosis> diagnoses = report.Diagnoses;
        bool lacksMajority = report.HasMajority == false;
        if (lacksMajority)
        {
            yield return report.Note;
            if (diagnoses.Count > 0) yield return "";
        }
        else if (diagnoses.Count == 0)
        {
            string verdict = report.Verdict == Diagnoses.Health.Healthy ? "no trouble found" : "state unknown";
            string sentence = title.Length > 0 ? $"{title}: {verdict}" : char.ToUpperInvariant(verdict[0]) + verdict[1..];
            yield return $"{sentence}. {report.Note}".TrimEnd();
        }
        for (int at = 0; at < diagnoses.Count; at++)
        {
            if (at > 0) yield return "";
            foreach (string line in LinesOf(diagnoses[at])) yield return line;
        }
        if (diagnoses.Count > 0 && report.Note.Length > 0 && !lacksMajority) yield return report.Note;
        if (report.Unreadable.Count > 0) yield return $"Skipped, because you may not read them: {string.Join(", ", report.Unreadable)}.";
    }

    private static IEnumerable<string> LinesOf(Diagnosis diagnosis)
    {
        yield return $"{Title(diagnosis.Subject)}   {diagnosis.Summary}";
        yield return Line("cause", diagnosis.Cause);
        foreach (string evidence in diagnosis.Evidence) yield return Line("", evidence);
        if (Affected(diagnosis) is { Length: > 0 } affected) yield return Line("affects", affected);
        if (diagnosis.Since is { } since) yield return Line("since", $"{MomentText.Show(since.Time)}, when {since.Text}");
        yield return diagnosis.Undo is { } undo ? Line("undo", undo.Command) : Line("remedy", diagnosis.Remedy);
        if (diagnosis.Severity != Severity.Warning) yield break;
        // The diagnoses of queens and backups are about no stored object.
        bool isStored = diagnosis.Subject.Group != "hive.io";
        yield return Line("weight", isStored ? $"warning; the annotation {Diagnosis.Accept}: {diagnosis.Rule} hides it" : "warning");
    }

    /// <summary>A Deployment is shown without its kind.</summary>
    private static string Title(ObjectName name)
    {
        string[] parts = [name.Namespace, name.Kind == "Deployment" ? "" : name.Kind.ToLowerInvariant(), name.Name];
        return string.Join('/', parts.Where(part => part.Length > 0));
    }

    /// <summary>Pods and ReplicaSets are left out, because the summary counts them.</summary>
    private static string Affected(Diagnosis diagnosis)
    {
        bool isGlobal = diagnosis.Subject.Namespace.Length == 0;
        string[] names = [.. diagnosis.Affected
            .Where(name => name.Kind is not ("Pod" or "ReplicaSet"))
            .Select(name => $"{(isGlobal ? name.Namespace : "")}/{name.Kind.ToLowerInvariant()}/{name.Name}".TrimStart('/'))];
        return string.Join(", ", names.Take(ShownNames)) + (names.Length > ShownNames ? " and more" : "");
    }

    private static string Line(string label, string text) => $"  {label,-10} {text}";
}
