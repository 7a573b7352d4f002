using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary>Prints diagnoses in the form that the API server sends.</summary>
internal static class DiagnosisText
{
    private const int ShownNames = 5;

    /// <param name="title">What was asked about. Empty for all that the caller may read.</param>
    public static void PrintReport(JsonObject report, string title)
    {
        foreach (string line in Lines(report, title)) Console.WriteLine(line);
    }

    public static IEnumerable<string> Lines(JsonObject report, string title)
    {
        JsonObject[] diagnoses = [.. (report["diagnoses"] as JsonArray ?? []).OfType<JsonObject>()];
        string note = $"{report["note"]}";
        if ((bool?)report["majority"] == false)
        {
            yield return note;
            if (diagnoses.Length > 0) yield return "";
        }
        else if (diagnoses.Length == 0)
        {
            string verdict = $"{report["verdict"]}" == "healthy" ? "no trouble found" : "state unknown";
            string sentence = title.Length > 0 ? $"{title}: {verdict}" : char.ToUpperInvariant(verdict[0]) + verdict[1..];
            yield return $"{sentence}. {note}".TrimEnd();
        }
        for (int at = 0; at < diagnoses.Length; at++)
        {
            if (at > 0) yield return "";
            foreach (string line in LinesOf(diagnoses[at])) yield return line;
        }
        if (diagnoses.Length > 0 && note.Length > 0 && (bool?)report["majority"] != false) yield return note;
        if (report["unreadable"] is JsonArray { Count: > 0 } skipped)
        {
            yield return $"Skipped, because you may not read them: {string.Join(", ", skipped.Select(kind => $"{kind}"))}.";
        }
    }

    private static IEnumerable<string> LinesOf(JsonObject diagnosis)
    {
        yield return $"{Title(diagnosis["object"]!)}   {diagnosis["summary"]}";
        yield return Line("cause", $"{diagnosis["cause"]}");
        foreach (JsonNode? evidence in diagnosis["evidence"] as JsonArray ?? []) yield return Line("", $"{evidence}");
        if (Affected(diagnosis) is { Length: > 0 } affected) yield return Line("affects", affected);
        if (diagnosis["since"] is JsonObject since)
        {
            yield return Line("since",
                $"{MomentText.Show(DateTimeOffset.Parse($"{since["time"]}", CultureInfo.InvariantCulture))}, when {since["text"]}");
        }
        if (diagnosis["undo"] is JsonObject undo) yield return Line("undo", $"{undo["command"]}");
        else yield return Line("remedy", $"{diagnosis["remedy"]}");
        if ($"{diagnosis["severity"]}" != "warning") yield break;
        // The diagnoses of queens and backups are about no stored object.
        bool isStored = $"{diagnosis["object"]!["group"]}" != "hive.io";
        yield return Line("weight", isStored ? $"warning; the annotation hive.io/accept: {diagnosis["rule"]} hides it" : "warning");
    }

    /// <summary>A Deployment is shown without its kind.</summary>
    private static string Title(JsonNode name) => string.Join('/', new[]
    {
        $"{name["namespace"]}",
        $"{name["kind"]}" == "Deployment" ? "" : $"{name["kind"]}".ToLowerInvariant(),
        $"{name["name"]}",
    }.Where(part => part.Length > 0));

    /// <summary>Pods and ReplicaSets are left out, because the summary counts them.</summary>
    private static string Affected(JsonObject diagnosis)
    {
        bool isGlobal = $"{diagnosis["object"]!["namespace"]}".Length == 0;
        string[] names = [.. (diagnosis["affected"] as JsonArray ?? []).OfType<JsonObject>()
            .Where(name => $"{name["kind"]}" is not ("Pod" or "ReplicaSet"))
            .Select(name =>
                $"{(isGlobal ? $"{name["namespace"]}/" : "")}{$"{name["kind"]}".ToLowerInvariant()}/{name["name"]}".TrimStart('/'))];
        return string.Join(", ", names.Take(ShownNames)) + (names.Length > ShownNames ? " and more" : "");
    }

    private static string Line(string label, string text) => $"  {label,-10} {text}";
}
