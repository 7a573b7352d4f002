using Hive.Objects.Contracts;

namespace Hive.Diagnoses;

/// <summary>A drone ignores a manifest file, or runs a static pod that the cluster does not show.</summary>
internal static class ManifestRule
{
    /// <summary>A manifest may be for any namespace, so the caller must be allowed to list the pods of all.</summary>
    public static IEnumerable<Trouble> Examine(ClusterView cluster) => !cluster.MayList(KindOf<Pod>.Definition, "") ? [] :
        from node in cluster.Each(cluster.All<Node>())
        from problem in cluster.Sights.Of(node)?.Manifests ?? []
        select Of(cluster.NameOf(node), problem);

    private static Trouble Of(ObjectName node, ManifestProblem problem)
    {
        (string name, string text) = (Words.Quote(problem.Name), Words.Quote(problem.Text));
        Finding finding = problem.Runs
            ? new Finding("static-pod", $"the cluster refuses to show it: {text}", "Create its namespace, or correct its manifest.")
            {
                PublicCause = "the cluster refuses to show it",
            }
            : new Finding("manifest-ignored", "the drone cannot take it as a static pod",
                "Correct or remove the file. The folder is only for pods; use `hive apply -f FILE` for other kinds.")
            {
                Evidence = [text],
            };
        return new Trouble(node, problem.Runs ? $"runs the static pod {name} unseen" : $"ignores {name}",
            finding with { Key = name, Severity = Severity.Warning });
    }
}
