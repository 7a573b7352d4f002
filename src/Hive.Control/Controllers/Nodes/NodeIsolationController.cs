using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Marks the live nodes that most other live nodes report as silent. <see cref="NodeLivenessController"/>
/// then makes them not ready. A node that is itself reported is no witness, so a broken network isolates none.
/// </summary>
public sealed class NodeIsolationController : IController
{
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
        HashSet<string> isolated = FindIsolated(live);
        foreach (var stored in view.All<Node>().TakeWhile(_ => !plan.IsFull))
        {
            bool isIsolated = isolated.Contains(stored.Key.Name);
            if (isIsolated == NodeIsolation.IsIsolated(stored.Value)) continue;
            StringMap notes = stored.Metadata.Annotations;
            notes = isIsolated ? notes.With(NodeIsolation.Annotation, "true") : notes.Without(NodeIsolation.Annotation);
            plan.Change(stored, stored.Value with { Metadata = stored.Metadata with { Annotations = notes } });
        }
        return plan.Build();
    }

    private static HashSet<string> FindIsolated(Node[] live)
    {
        int needed = Math.Max(NodeIsolation.FewestWitnesses, (live.Length / 2) + 1);
        HashSet<string> suspects = [.. NamedBy(live, needed)];
        if (suspects.Count == 0) return suspects;
        Node[] others = [.. live.Where(node => !suspects.Contains(node.Name))];
        HashSet<string> doubted = [.. NamedBy(others, 1)];
        IEnumerable<Node> witnesses = others.Where(node => !doubted.Contains(node.Name));
        return [.. NamedBy(witnesses, needed).Intersect(live.Select(node => node.Name))];
    }

    private static IEnumerable<string> NamedBy(IEnumerable<Node> witnesses, int atLeast) => witnesses
        .SelectMany(witness => NodeIsolation.ReportedBy(witness).Distinct())
        .CountBy(name => name)
        .Where(named => named.Value >= atLeast)
        .Select(named => named.Key);
}
