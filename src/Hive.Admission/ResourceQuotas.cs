using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Admission;

/// <summary>
/// Rejects objects that would exceed a quota of their namespace. It counts the existing objects
/// each time, so the usage is always right. The commit requires that no object of the kind was
/// written in the meantime (or created, if only their number is limited), so that two requests
/// cannot both use the rest of a quota. It also requires that no quota was written, so that a lower
/// quota applies at once.
/// </summary>
public sealed class ResourceQuotas : IAdmissionRule
{
    /// <summary>If a quota limits these resources, the pod or every container must specify them.</summary>
    private static readonly string[] MustBeStated = ["cpu", "limits.cpu", "limits.memory", "memory", "requests.cpu", "requests.memory"];

    public Status? Admit(AdmissionCall call)
    {
        string ns = call.New.Metadata.Namespace, resource = call.Kind.QualifiedResource;
        if (ns.Length == 0 || call.Subresource is not ("" or "resize")) return null;
        bool counted = false, isCount = true;
        foreach (var quota in call.Cluster.All<ResourceQuota>(ns))
        {
            if (!QuotaCharges.Covers(quota, call.New)) continue;
            if (call.IsCreate && call.New is Pod pod && Unstated(quota, pod.Spec) is { Length: > 0 } unstated)
            {
                return AdmissionErrors.Forbidden(call, $"{MessageParts.Failed(quota.Metadata.Name)} must specify {unstated}");
            }
            var asked = Growth(QuotaCharges.Of(quota, resource, call.New),
                call.Old is null ? OrdinalMap<Quantity>.Empty : QuotaCharges.Of(quota, resource, call.Old));
            if (asked.IsEmpty) continue;
            counted = true;
            isCount &= asked.Keys.All(name => name == resource || name == "count/" + resource)
                && quota.Spec.Scopes.Count == 0 && quota.Spec.ScopeSelector is null;
            var used = QuotaCharges.Sum(quota, call.Cluster.All(call.Kind, ns).Select(item => (resource, item)));
            string[] over = [.. asked.Where(pair => used[pair.Key] + pair.Value > quota.Spec.Hard[pair.Key]).Select(pair => pair.Key)];
            if (over.Length == 0) continue;
            return AdmissionErrors.Forbidden(call,
                $"{MessageParts.Exceeded(quota.Metadata.Name)} "
                + $"requested: {Show(asked, over)}, used: {Show(used, over)}, limited: {Show(quota.Spec.Hard, over)}");
        }
        if (counted) call.Reliances.Add(new Reliance(call.Kind, ns, "", isCount));
        if (counted || call.IsCreate) call.RelyOnAll<ResourceQuota>(ns);
        return null;
    }

    private static OrdinalMap<Quantity> Growth(OrdinalMap<Quantity> now, OrdinalMap<Quantity> before) => OrdinalMap.FromPairs(now
        .Select(pair => new KeyValuePair<string, Quantity>(pair.Key,
            before.TryGetValue(pair.Key, out var had) ? pair.Value - had : pair.Value))
        .Where(pair => pair.Value.Sign > 0));

    private static string Unstated(ResourceQuota quota, PodSpec spec) => string.Join("; ", MustBeStated
        .Where(quota.Spec.Hard.ContainsKey)
        .Where(name => spec.Resources is null || !States(spec.Resources, name))
        .Select(name => (Name: name, Containers: string.Join(",", spec.Containers.Concat(spec.InitContainers)
            .Where(container => !States(container.Resources, name)).Select(container => container.Name))))
        .Where(missing => missing.Containers.Length > 0)
        .Select(missing => $"{missing.Name} for: {missing.Containers}"));

    private static bool States(ResourceRequirements amounts, string name)
    {
        int dot = name.IndexOf('.', StringComparison.Ordinal);
        return (name.StartsWith("limits.", StringComparison.Ordinal)
            ? amounts.Limits
            : amounts.Requests).ContainsKey(name[(dot + 1)..]);
    }

    private static string Show(OrdinalMap<Quantity> amounts, string[] names) =>
        string.Join(",", names.Select(name => $"{MessageParts.AmountOf(name)}{amounts[name]}"));
}
