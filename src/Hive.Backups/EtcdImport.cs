using System.Globalization;
using System.Text;
using Hive.Configuration;
using Hive.Etcd.Import;
using Hive.Store;
using Hive.Transfer;

namespace Hive.Backups;

/// <summary>What the commands check and say if a snapshot comes from etcd.</summary>
internal static class EtcdImport
{
    /// <summary>Describes the content.</summary>
    public static string Describe(KeyValueStore state, EtcdOrigin origin)
    {
        StoreSnapshot now = state.Snapshot();
        string auth = origin.IsAuthEnabled ? "on" : "off";
        return string.Create(CultureInfo.InvariantCulture, $"etcd's revision {now.Revision}, {now.KeyCount} keys, history from revision "
            + $"{now.OldestKept}, {now.LeaseCount} leases, {origin.Users} users, {origin.Roles} roles, authentication {auth}");
    }

    public static void WarnOfMissingChecksum(string file, EtcdOrigin origin, IReporter reporter)
    {
        if (origin.HasChecksum) return;
        reporter.Warn($"{file} has no checksum, so damage inside a key or value is not noticed. A member's db file also "
            + "lacks the last writes, unless the member had caught up and was stopped in order. Prefer `etcdctl snapshot save`");
    }

    /// <param name="quota">The configured quota. Null for the default.</param>
    /// <param name="setting">Where the quota is set.</param>
    /// <exception cref="UsageException">The store would be full from its start.</exception>
    public static void CheckQuota(KeyValueStore state, long? quota, string setting, IReporter reporter)
    {
        var space = new StoreSpace(state.Footprint.Present, state.Footprint.History, quota ?? MemoryBudget.OfProcess().StoreQuota);
        string limit = quota is null ? $"the default quota on this machine is {space.Quota >> 20} MiB" : $"the quota is {quota >> 20} MiB";
        long enough = ((space.Used + space.History) * 100 / StoreSpace.WarningPercent >> 20) + 1;
        if (space.Level >= SpaceLevel.Full)
        {
            throw new UsageException($"the keys of this snapshot need {space.Used >> 20} MiB, and {limit}. Set {setting} to at least "
                + $"{enough} MiB; each member needs about four times its quota as memory. Nothing was changed");
        }
        if (space.History > space.HistoryAllowed)
        {
            reporter.Warn($"the keys need {space.Used >> 20} MiB and their history {space.History >> 20} MiB, "
                + $"but {limit}. The cluster will compact the oldest history when it starts, "
                + $"unless you set {setting} to at least {enough} MiB");
        }
    }

    /// <exception cref="UsageException">Hive's controllers would act on the objects of another Kubernetes cluster.</exception>
    public static void CheckNoKubernetes(KeyValueStore state)
    {
        if (!state.Snapshot().Scan(Encoding.UTF8.GetBytes("/registry/"), Encoding.UTF8.GetBytes("/registry0")).Any()) return;
        throw new UsageException("this snapshot holds the objects of a kube-apiserver (keys below /registry/), and Hive's controllers "
            + "would act on them. Write \"storeOnly\": true into the cluster file. Nothing was changed");
    }
}
