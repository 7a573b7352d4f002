using System.Security.Cryptography;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Features.Standby;

/// <summary>Identifies the pod templates of one namespace. A new one is a rollout, and a change of the replicas is none.</summary>
internal sealed class WorkloadTemplates(ObjectStorage storage, string space)
{
    private Dictionary<(string Uid, long Generation), string> _known = [];

    public HashSet<string> Read(StoreSnapshot at)
    {
        // The Jobs of a CronJob would soon displace all other undo points.
        IEnumerable<Job> jobs = storage.Scan<Job>(at, space).Where(job => job.Metadata.OwnerReferences.Count == 0);
        (ObjectMeta Owner, PodTemplateSpec Template)[] workloads =
        [
            .. storage.Scan<Deployment>(at, space).Select(one => (one.Metadata, one.Spec.Template)),
            .. storage.Scan<StatefulSet>(at, space).Select(one => (one.Metadata, one.Spec.Template)),
            .. storage.Scan<DaemonSet>(at, space).Select(one => (one.Metadata, one.Spec.Template)),
            .. jobs.Select(one => (one.Metadata, one.Spec.Template)),
        ];
        Dictionary<(string, long), string> present = [];
        foreach ((ObjectMeta owner, PodTemplateSpec template) in workloads)
        {
            (string, long) version = (owner.Uid, owner.Generation);
            present[version] = _known.GetValueOrDefault(version) ?? owner.Uid + HashOf(template);
        }
        _known = present;
        return [.. present.Values];
    }

    private static string HashOf(PodTemplateSpec template) =>
        Convert.ToHexString(SHA256.HashData(HiveJson.Write(new Pod { Metadata = template.Metadata, Spec = template.Spec })));
}
