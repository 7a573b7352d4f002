using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting.AsEtcd;

/// <summary>etcd's <c>--force-new-cluster</c>: the member removes all others, and keeps its ids and its data.</summary>
internal static class ForcedCluster
{
    /// <summary>
    /// Recovers a member that does not run yet. A sole member stays as it is, so a flag that is left in
    /// a unit does not raise the revision at each start.
    /// </summary>
    /// <exception cref="QueenStartException">The member has no state that can be opened.</exception>
    public static void Recover(QueenOptions options, ILogger log)
    {
        var now = new WallTime(TimeProvider.System.GetUtcNow().UtcTicks);
        RecoveryPlan plan = QueenRecovery.Inspect(options, now);
        bool isNeeded = !plan.Forgotten.IsEmpty || plan.Damage is not null;
        if (isNeeded)
        {
            plan = QueenRecovery.KeepOnly(options, now);
            string removed = string.Join(", ", plan.Forgotten.Select(member => $"{member.Id} {member.Name}".TrimEnd()));
            log.ForcedNewCluster(removed, plan.Revision.Value, plan.GoesOnAt.Value);
        }
        if (plan.Damage is { } damage) log.EtcdWarning($"this member may lack writes, because {damage}. Check your data");
        log.EtcdWarning("remove --force-new-cluster before you add members, because each start with this flag removes them again");
    }
}
