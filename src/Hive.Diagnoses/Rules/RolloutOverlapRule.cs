namespace Hive.Diagnoses;

/// <summary>The next rollout of a Deployment would give its volume two writers.</summary>
internal static class RolloutOverlapRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        bool IsEndangered(string name) =>
            space.Find<PersistentVolumeClaim>(name) is { Status.Phase: "Bound" } claim && RolloutOverlap.IsForOneNode(claim);

        // A plan shows the server's warning. A diagnosis would also make it fail, and so stop scripts.
        if (space.Cluster.IsPlan) yield break;
        foreach (Deployment deployment in space.Each<Deployment>())
        {
            if (RolloutOverlap.ClaimsOf(deployment).FirstOrDefault(IsEndangered) is not { } claim) continue;
            var finding = new Finding(RolloutOverlap.Rule, RolloutOverlap.Describe(claim), RolloutOverlap.Remedy)
            {
                Severity = Severity.Warning,
            };
            yield return new Trouble(space.Cluster.NameOf(deployment), "risks its data in each rollout", finding);
        }
    }
}
