namespace Hive.Diagnoses;

/// <summary>The next rollout of a Deployment would give its volume two writers.</summary>
internal static class RolloutOverlapRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        // A plan shows the server's warning. A diagnosis would also make it fail, and so stop scripts.
        if (space.Cluster.IsPlan) yield break;
        foreach (Deployment deployment in space.Each<Deployment>())
        {
            if (FindSharedClaim(space, deployment) is not { } claim) continue;
            var finding = new Finding(RolloutOverlap.Rule, RolloutOverlap.Describe(claim), RolloutOverlap.Remedy)
            {
                Severity = Severity.Warning,
            };
            yield return new Trouble(space.Cluster.NameOf(deployment), "risks its data in each rollout", finding);
        }
    }

    /// <summary>Finds a claim that the old and the new pod of a rollout both write. Returns null if there is none.</summary>
    private static string? FindSharedClaim(NamespaceView space, Deployment deployment)
    {
        foreach (string name in RolloutOverlap.ClaimsOf(deployment))
        {
            if (space.Find<PersistentVolumeClaim>(name) is not { Status.Phase: "Bound" } claim) continue;
            if (space.Cluster.JudgeOverlap(deployment, claim) == OverlapVerdict.TwoWriters) return name;
        }
        return null;
    }
}
