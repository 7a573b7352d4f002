using Hive.Objects;

namespace Hive.Backups;

/// <summary>Finds the claims whose copies must share one moment, such as a database's tables and its log. Pure.</summary>
internal static class ClaimGroups
{
    /// <summary>Joins the claims that one pod has on one node. A claim that allows no pause stays alone.</summary>
    /// <param name="claims">Of one namespace, each with a local volume. Their order is kept.</param>
    public static IEnumerable<ClaimFacts[]> Of(IReadOnlyList<ClaimFacts> claims, IEnumerable<Pod> pods)
    {
        Dictionary<string, List<ClaimFacts>> groups = claims.ToDictionary(one => one.Claim.Name, one => new List<ClaimFacts> { one });
        foreach (Pod pod in pods.Where(pod => !PodStatuses.HasEnded(pod)))
        {
            List<ClaimFacts>[] used = [.. PodClaims.Of(pod).Where(groups.ContainsKey).Select(name => groups[name]).Distinct()];
            List<ClaimFacts> joined = [.. used.Where(group => MayJoin(group[0], pod)).SelectMany(group => group)];
            foreach (ClaimFacts member in joined) groups[member.Claim.Name] = joined;
        }
        return claims.GroupBy(one => groups[one.Claim.Name]).Select(group => group.ToArray());
    }

    private static bool MayJoin(ClaimFacts facts, Pod pod) =>
        !CopyPause.Of(facts.Claim).IsOff && LocalStorage.NodeOf(facts.LocalVolume!) == pod.Spec.NodeName;
}
