using Hive.Control.Scheduling;
using Hive.Features.Plans;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary>Prints the scheduler's verdict about each node, for waiting and for placed pods.</summary>
internal static class PlacementText
{
    /// <param name="isTroubled">The pod has a diagnosis, so it may not be running.</param>
    public static void Print(string name, PlacementAnswer report, bool isTroubled)
    {
        string node = report.Node, best = report.Best;
        string place = isTroubled ? "is placed on" : "runs on";
        // Something other than the nodes holds the pod back, such as a claim or a gate.
        string fits = node.Length == 0 && report.Waits.Length > 0 ? "has room for the pod" : "takes the pod";
        if (report.Nodes.Count == 0) Console.WriteLine($"pod/{name} waits: the cluster has no nodes.");
        else if (node.Length == 0 && best.Length == 0) Console.WriteLine($"pod/{name} waits: no node is suitable.");
        else if (node.Length == 0)
        {
            Console.WriteLine(report.Waits.Length > 0
                ? $"pod/{name} waits: {TerminalText.Escape(report.Waits)}"
                : $"pod/{name} will be placed on {best}.");
        }
        else if (report.NamedItsNode)
        {
            Console.WriteLine($"pod/{name} {place} {node}, as its spec says. The scheduler would decide now:");
        }
        else if (!report.IsThen)
        {
            Console.WriteLine(
                $"pod/{name} {place} {node}. The state of that time is no longer in the history. "
                + "With the current state, the scheduler would decide:");
        }
        else
        {
            Console.WriteLine(best == node
                ? $"pod/{name} {place} {node}, which was the best node at revision {report.Revision}:"
                : $"pod/{name} was put on {node}, not by the scheduler's choice at revision {report.Revision}:");
        }
        if (report.Room is { } room)
        {
            Console.WriteLine($"It starts on {room.Node} when these pods of lower priority have ended: {string.Join(", ", room.Ending)}.");
        }
        if (report.Stops.Length > 0) Console.WriteLine($"It is being stopped. {TerminalText.Escape(report.Stops)}.");
        Output.Columns(Console.Out, ["NODE", "SCORE", "VERDICT"],
            [.. report.Nodes.OrderByDescending(row => row.Score).Select(row => Row(row, fits))]);
    }

    private static string[] Row(NodeVerdict node, string fits) =>
        node.Reasons.Count == 0 ? [node.Node, $"{node.Score}", fits] : [node.Node, "-", string.Join(", ", node.Reasons)];
}
