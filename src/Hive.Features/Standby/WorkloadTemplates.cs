using System.Security.Cryptography;
using System.Text;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Standby;
using Hive.Store;

namespace Hive.Features.Standby;

/// <summary>Identifies the pod templates of one namespace. A new one is a rollout, and a change of the replicas is none.</summary>
internal sealed class WorkloadTemplates(ObjectStorage storage, string space)
{
    private Dictionary<(string Uid, long Generation), string> _known = [];

    /// <summary>Returns null if the object is no workload.</summary>
    public static PodTemplateSpec? TemplateOf(HiveObject? value) => value switch
    {
        Deployment deployment => deployment.Spec.Template,
        StatefulSet set => set.Spec.Template,
        DaemonSet set => set.Spec.Template,

        // The Jobs of a CronJob would soon displace all other undo points.
        Job job when job.Metadata.OwnerReferences.Count == 0 => job.Spec.Template,
        _ => null,
    };

    public static bool IsRollout(HiveObject? old, HiveObject next)
    {
        if (TemplateOf(next) is not { } template) return false;
        return TemplateOf(old) is not { } former || HashOf(former) != HashOf(template);
    }

    public TemplateSet Read(StoreSnapshot at)
    {
        HiveObject[] workloads =
        [
            .. storage.Scan<Deployment>(at, space),
            .. storage.Scan<StatefulSet>(at, space),
            .. storage.Scan<DaemonSet>(at, space),
            .. storage.Scan<Job>(at, space),
        ];
        Dictionary<(string, long), string> present = [];
        foreach (HiveObject workload in workloads)
        {
            if (TemplateOf(workload) is not { } template) continue;
            (string, long) version = (workload.Metadata.Uid, workload.Metadata.Generation);
            present[version] = _known.GetValueOrDefault(version) ?? workload.Metadata.Uid + HashOf(template);
        }
        _known = present;
        byte[] all = Encoding.UTF8.GetBytes(string.Concat(present.Values));
        return new TemplateSet(present.Values.ToHashSet(), Convert.ToHexString(SHA256.HashData(all)));
    }

    private static string HashOf(PodTemplateSpec template) =>
        Convert.ToHexString(SHA256.HashData(HiveJson.Write(new Pod { Metadata = template.Metadata, Spec = template.Spec })));
}
