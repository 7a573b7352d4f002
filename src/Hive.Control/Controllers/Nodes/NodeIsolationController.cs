using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Marks the live nodes that most other live nodes report as silent. <see cref="NodeLivenessController"/>
/// then makes them not ready. A node that is itself reported is no witness, so a broken network isolates none.
/// </summary>
public sealed class NodeIsolationController : IController
{
    /// <summary>The time after the begin of a session in which the nodes probe again, and replace their old reports.</summary>
    public const int FreshReportSeconds = 5;

    private static readonly ObjectKey AllNodes = new(Resources.Nodes, "", "");

    public string Name => "node-isolation-controller";

    public Priority Priority => Priority.Liveness;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Fixed(Resources.Sessions, AllNodes),
        new(Resources.Nodes, static (in change, _, wake) =>
        {
            bool isSameReport = NodeIsolation.ReportedBy(change.Was<Node>()).SequenceEqual(NodeIsolation.ReportedBy(change.Is<Node>()));
            if (!isSameReport || NodeTaints.IsStateChange(change)) wake.Add(AllNodes);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name) { IsFact = true };
        Node[] live = [.. view.All<Node>().Where(node => NodeLivenessController.IsAlive(view, node)).Select(node => node.Value)];
        HashSet<string> isolated = FindIsolated(live, _ => true);
        // Reports by and about a node that has just returned may describe its gap. They begin no isolation.
        HashSet<string> confirmed = isolated.Count == 0 ? [] : FindIsolated(live, node => HasSettled(view, plan, node));
        foreach (var stored in view.All<Node>().TakeWhile(_ => !plan.IsFull))
        {
            bool isIsolated = (NodeIsolation.IsIsolated(stored.Value) ? isolated : confirmed).Contains(stored.Key.Name);
            if (isIsolated == NodeIsolation.IsIsolated(stored.Value)) continue;
            StringMap notes = stored.Metadata.Annotations;
            notes = isIsolated ? notes.With(NodeIsolation.Annotation, "true") : notes.Without(NodeIsolation.Annotation);
            plan.Change(stored, stored.Value with { Metadata = stored.Metadata with { Annotations = notes } });
        }
        return plan.Build();
    }

    private static bool HasSettled(IView view, PlanBuilder plan, Node node) =>
        view.Find(NodeLivenessController.SessionOf(node.Name)) is { } session
        && plan.Timers.HasCertainlyPassed(session.UnchangedSince, FreshReportSeconds);

    private static HashSet<string> FindIsolated(Node[] live, Func<Node, bool> counts)
    {
        int needed = Math.Max(NodeIsolation.FewestWitnesses, (live.Length / 2) + 1);
        HashSet<string> suspects = [.. NamedBy(live, needed)];
        if (suspects.Count == 0) return suspects;
        Node[] others = [.. live.Where(node => !suspects.Contains(node.Name))];
        HashSet<string> doubted = [.. NamedBy(others, 1)];
        IEnumerable<Node> witnesses = others.Where(node => !doubted.Contains(node.Name));
        return [.. NamedBy(witnesses.Where(counts), needed).Intersect(live.Where(counts).Select(node => node.Name))];
    }

    private static IEnumerable<string> NamedBy(IEnumerable<Node> witnesses, int atLeast) => witnesses
        .SelectMany(witness => NodeIsolation.ReportedBy(witness).Distinct())
        .CountBy(name => name)
        .Where(named => named.Value >= atLeast)
        .Select(named => named.Key);
}
