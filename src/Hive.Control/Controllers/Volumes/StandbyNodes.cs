using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Keeps new volumes of the class <c>standby</c> from the nodes that cannot hold them.</summary>
internal static class StandbyNodes
{
    public static bool Allows(StorageClass kind, Node node) => !StandbyStorage.IsClass(kind) || StandbyStorage.CanHold(node);

    /// <summary>Says why the volume cannot be made on the chosen node, or else on any. Returns null if it can.</summary>
    public static (string Text, bool IsKnown)? Obstacle(IView view, StorageClass kind, string? chosen)
    {
        if (!StandbyStorage.IsClass(kind)) return null;
        Node[] nodes = [.. view.All<Node>().Select(node => node.Value).Where(node => (chosen ?? node.Name) == node.Name)];
        if (nodes.Any(StandbyStorage.CanHold)) return null;
        foreach (Node node in nodes)
        {
            if (node.Metadata.Annotations.Get(StandbyStorage.NodeProblem) is not { } problem) continue;
            return ($"{node.Name} cannot hold a volume of the class {kind.Name}, because {problem}", true);
        }
        return ($"waiting for a node that can hold a volume of the class {kind.Name}", false);
    }
}
