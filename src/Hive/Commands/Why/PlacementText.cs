using System.Text.Json.Nodes;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary>Prints the scheduler's verdict about each node, for waiting and for placed pods.</summary>
internal static class PlacementText
{
    /// <param name="isTroubled">The pod has a diagnosis, so it may not be running.</param>
    public static void Print(string name, JsonObject report, bool isTroubled)
    {
        string node = $"{report["node"]}", best = $"{report["best"]}";
        string place = isTroubled ? "is placed on" : "runs on";
        // Something other than the nodes holds the pod back, such as a claim or a gate.
        string fits = node.Length == 0 && $"{report["waits"]}".Length > 0 ? "has room for the pod" : "takes the pod";
        JsonObject[] nodes = [.. (report["nodes"] as JsonArray ?? []).OfType<JsonObject>()];
        if (nodes.Length == 0) Console.WriteLine($"pod/{name} waits: the cluster has no nodes.");
        else if (node.Length == 0 && best.Length == 0) Console.WriteLine($"pod/{name} waits: no node is suitable.");
        else if (node.Length == 0)
        {
            Console.WriteLine($"{report["waits"]}" is { Length: > 0 } why
                ? $"pod/{name} waits: {TerminalText.Escape(why)}"
                : $"pod/{name} will be placed on {best}.");
        }
        else if ((bool)report["namedItsNode"]!)
        {
            Console.WriteLine($"pod/{name} {place} {node}, as its spec says. The scheduler would decide now:");
        }
        else if (!(bool)report["isThen"]!)
        {
            Console.WriteLine(
                $"pod/{name} {place} {node}. The state of that time is no longer in the history. "
                + "With the current state, the scheduler would decide:");
        }
        else
        {
            Console.WriteLine(best == node
                ? $"pod/{name} {place} {node}, which was the best node at revision {report["revision"]}:"
                : $"pod/{name} was put on {node}, not by the scheduler's choice at revision {report["revision"]}:");
        }
        if (report["room"] is JsonObject room)
        {
            string ending = string.Join(", ", (room["ending"] as JsonArray ?? []).Select(other => $"{other}"));
            Console.WriteLine($"It starts on {room["node"]} when these pods of lower priority have ended: {ending}.");
        }
        if ($"{report["stops"]}" is { Length: > 0 } reason) Console.WriteLine($"It is being stopped. {TerminalText.Escape(reason)}.");
        Output.Columns(Console.Out, ["NODE", "SCORE", "VERDICT"],
            [.. nodes.OrderByDescending(row => (long)row["score"]!).Select(row => Row(row, fits))]);
    }

    private static string[] Row(JsonObject node, string fits)
    {
        string reasons = string.Join(", ", (node["reasons"] as JsonArray ?? []).Select(reason => $"{reason}"));
        return [$"{node["name"]}", reasons.Length == 0 ? $"{node["score"]}" : "-", reasons.Length == 0 ? fits : reasons];
    }
}
