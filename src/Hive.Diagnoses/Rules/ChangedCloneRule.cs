namespace Hive.Diagnoses;

/// <summary>A pod has started on a clone that is not a copy of one moment.</summary>
internal static class ChangedCloneRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        const string Remedy = "A database in the clone may be damaged. Remove the cause, delete the clone's claim, and create it again.";
        foreach (Pod pod in space.Each<Pod>().Where(pod => PodClaims.Of(pod).Any()))
        {
            if (space.WarningOf(pod, CopyPause.ChangedReason) is not { } warning) continue;
            var finding = new Finding("clone-changed", Words.Quote(warning.Message), Remedy) { Severity = Severity.Warning };
            yield return new Trouble(space.Cluster.NameOf(pod), "runs on a doubtful clone", finding);
        }
    }
}
