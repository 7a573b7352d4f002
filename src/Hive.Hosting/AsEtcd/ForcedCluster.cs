using Hive.Configuration;
using Hive.Platform;
using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting.AsEtcd;

/// <summary>etcd's <c>--force-new-cluster</c>: the member removes all others, and keeps its ids and its data.</summary>
/// <param name="folder">Hive's folder in the member's data directory.</param>
internal sealed class ForcedCluster(string folder)
{
    /// <summary>Exists from a start with the flag until the next start without it.</summary>
    private readonly string _mark = Path.Combine(folder, "forced");

    /// <summary>
    /// Recovers a member that does not run yet. A sole member stays as it is, so a flag that is left in
    /// a unit does not raise the revision at each start.
    /// </summary>
    /// <exception cref="QueenStartException">The member has no state that can be opened.</exception>
    /// <exception cref="UsageException">The flag is left from the last start, and members were added since.</exception>
    /// <param name="advertised">The value of <c>--initial-advertise-peer-urls</c>. Null if the flag is not given.</param>
    public void Recover(QueenOptions options, string? advertised, ILogger log)
    {
        var now = new WallTime(TimeProvider.System.GetUtcNow().UtcTicks);
        RecoveryPlan plan = QueenRecovery.Inspect(options, now);
        bool hasOthers = !plan.Forgotten.IsEmpty;
        if (hasOthers && File.Exists(_mark))
        {
            throw new UsageException(
                "--force-new-cluster is left from the last start, and members were added since. It would stop them, and drop their "
                + $"latest writes. Remove the flag. To force a new cluster once more, delete {_mark}");
        }
        if (hasOthers || plan.Damage is not null)
        {
            plan = QueenRecovery.KeepOnly(options, now);
            string removed = string.Join(", ", plan.Forgotten.Select(member => $"{member.Id} {member.Name}".TrimEnd()));
            log.ForcedNewCluster(removed, plan.Revision.Value, plan.GoesOnAt.Value);
        }
        WholeFiles.Write(_mark, "");
        if (plan.Damage is { } damage) log.EtcdWarning($"this member may lack writes, because {damage}. Check your data");
        if (advertised is not null && !advertised.Split(',').Intersect(plan.PeerUrls).Any())
        {
            string update = ShellCommand.Cite($"etcdctl member update {options.Self} --peer-urls {advertised}");
            log.EtcdWarning($"this member keeps its peer URL {string.Join(',', plan.PeerUrls)}. Before you add members, run {update}");
        }
        log.EtcdWarning("remove --force-new-cluster now. Once members are added, this member does not start with that flag");
    }

    /// <summary>Notes a start without the flag.</summary>
    public void End() => File.Delete(_mark);
}
