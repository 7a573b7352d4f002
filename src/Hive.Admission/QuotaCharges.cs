using Hive.Objects;

namespace Hive.Admission;

/// <summary>Computes how much of their namespace's resource quotas objects use.</summary>
public static class QuotaCharges
{
    private const string StorageOfClass = ".storageclass.storage.k8s.io/";
    private static readonly Quantity One = Quantity.FromValue(1);

    /// <summary>Resources that a quota can also count by their plain name, without <c>count/</c>.</summary>
    private static readonly HashSet<string> PlainNames =
        new(["configmaps", "persistentvolumeclaims", "replicationcontrollers", "resourcequotas", "secrets", "services"],
            StringComparer.Ordinal);

    /// <summary>Compute resources for which pods can have limits.</summary>
    private static readonly HashSet<string> Limited = new(["cpu", "memory", "ephemeral-storage"], StringComparer.Ordinal);

    /// <summary>How much of a quota one object uses. Nothing if the quota's scopes exclude it.</summary>
    /// <param name="resource">The object's resource with its group, such as <c>deployments.apps</c>.</param>
    public static OrdinalMap<Quantity> Of(ResourceQuota quota, string resource, HiveObject item) =>
        Covers(quota, item)
            ? OrdinalMap.FromPairs(Of(resource, item).Where(pair => quota.Spec.Hard.ContainsKey(pair.Key)))
            : OrdinalMap<Quantity>.Empty;

    /// <summary>The total usage of these objects, for each resource in the quota.</summary>
    public static OrdinalMap<Quantity> Sum(ResourceQuota quota, IEnumerable<(string Resource, HiveObject Item)> items)
    {
        var sum = new SortedDictionary<string, Quantity>(StringComparer.Ordinal);
        foreach (string bounded in quota.Spec.Hard.Keys) sum.Add(bounded, Quantity.Zero);
        foreach (var (resource, item) in items)
        {
            foreach (var (name, amount) in Of(quota, resource, item)) sum[name] += amount;
        }
        return OrdinalMap.FromPairs(sum);
    }

    /// <summary>True if the quota's scopes include the object. Only pods and claims of volumes have scopes.</summary>
    public static bool Covers(ResourceQuota quota, HiveObject item)
    {
        var conditions = quota.Spec.ScopeSelector?.MatchExpressions ?? [];
        if (quota.Spec.Scopes.Count == 0 && conditions.Count == 0) return true;
        if (item is PersistentVolumeClaim claim)
        {
            string[] classes = [.. VolumeAttributes.ClassesOf(claim)];
            return quota.Spec.Scopes.All(scope => scope == ResourceQuotaScope.VolumeAttributesClass && classes.Length > 0)
                && conditions.All(condition => Holds(condition, classes));
        }
        return item is Pod pod && quota.Spec.Scopes.All(scope => IsIn(pod.Spec, scope))
            && conditions.All(condition => Holds(condition, pod.Spec));
    }

    private static IEnumerable<KeyValuePair<string, Quantity>> Of(string resource, HiveObject item)
    {
        yield return new("count/" + resource, One);
        if (PlainNames.Contains(resource)) yield return new(resource, One);
        var more = item switch
        {
            Pod pod when !PodStatuses.HasEnded(pod) => Of(pod.Spec),
            PersistentVolumeClaim claim => Of(claim.Spec),
            Service service => Of(service.Spec),
            DeviceResourceClaim claim => Of(claim.Spec.Devices),
            _ => [],
        };
        foreach (var pair in more) yield return pair;
    }

    private static IEnumerable<KeyValuePair<string, Quantity>> Of(PodSpec spec)
    {
        yield return new("pods", One);
        foreach (var (resource, amount) in PodResources.Requests(spec))
        {
            yield return new("requests." + resource, amount);
            if (Limited.Contains(resource) || resource.StartsWith("hugepages-", StringComparison.Ordinal))
            {
                yield return new(resource, amount);
            }
        }
        foreach (var (resource, amount) in PodResources.Limits(spec).Where(pair => Limited.Contains(pair.Key)))
        {
            yield return new("limits." + resource, amount);
        }
    }

    private static IEnumerable<KeyValuePair<string, Quantity>> Of(PersistentVolumeClaimSpec spec)
    {
        bool sized = spec.Resources.Requests.TryGetValue("storage", out var storage);
        if (sized) yield return new("requests.storage", storage);
        if (string.IsNullOrEmpty(spec.StorageClassName)) yield break;
        yield return new(spec.StorageClassName + StorageOfClass + "persistentvolumeclaims", One);
        if (sized) yield return new(spec.StorageClassName + StorageOfClass + "requests.storage", storage);
    }

    private static IEnumerable<KeyValuePair<string, Quantity>> Of(ServiceSpec spec)
    {
        bool balanced = spec.Type == ServiceType.LoadBalancer;
        if (balanced) yield return new("services.loadbalancers", One);
        if (spec.Type == ServiceType.NodePort || (balanced && spec.AllocateLoadBalancerNodePorts != false))
        {
            yield return new("services.nodeports", Quantity.FromValue(spec.Ports.Count));
        }
    }

    /// <summary>A request with several choices counts with the largest one for each class.</summary>
    private static IEnumerable<KeyValuePair<string, Quantity>> Of(DeviceClaim claim)
    {
        const int AllDevices = 32;
        static long Count(string mode, long count) => mode == DeviceAllocationMode.All ? AllDevices : count;
        IEnumerable<(string Class, long Count)> asked = claim.Requests.SelectMany(request => request.Exactly is { } exact
            ? [(exact.DeviceClassName, Count(exact.AllocationMode, exact.Count))]
            : request.FirstAvailable.GroupBy(choice => choice.DeviceClassName)
                .Select(choices => (choices.Key, choices.Max(choice => Count(choice.AllocationMode, choice.Count)))));
        return asked.AggregateBy(
            one => $"{one.Class}.deviceclass.resource.k8s.io/devices", Quantity.Zero, (sum, one) => sum + Quantity.FromValue(one.Count));
    }

    private static bool Holds(ScopedResourceSelectorRequirement condition, string[] classes) => condition.Operator switch
    {
        _ when condition.ScopeName != ResourceQuotaScope.VolumeAttributesClass => false,
        ScopeSelectorOperator.In => classes.Intersect(condition.Values).Any(),
        ScopeSelectorOperator.NotIn => classes.Length == 0 || classes.Except(condition.Values).Any(),
        ScopeSelectorOperator.DoesNotExist => classes.Length == 0,
        _ => classes.Length > 0,
    };

    private static bool Holds(ScopedResourceSelectorRequirement condition, PodSpec spec) => condition.Operator switch
    {
        _ when condition.ScopeName == ResourceQuotaScope.VolumeAttributesClass => false,
        ScopeSelectorOperator.In => IsIn(spec, condition.ScopeName) && condition.Values.Contains(spec.PriorityClassName),
        ScopeSelectorOperator.NotIn => !condition.Values.Contains(spec.PriorityClassName),
        ScopeSelectorOperator.DoesNotExist => !IsIn(spec, condition.ScopeName),
        _ => IsIn(spec, condition.ScopeName),
    };

    private static bool IsIn(PodSpec spec, string scope) => scope switch
    {
        ResourceQuotaScope.Terminating => spec.ActiveDeadlineSeconds is not null,
        ResourceQuotaScope.NotTerminating => spec.ActiveDeadlineSeconds is null,
        ResourceQuotaScope.BestEffort => PodQos.Of(spec) == PodQOSClass.BestEffort,
        ResourceQuotaScope.NotBestEffort => PodQos.Of(spec) != PodQOSClass.BestEffort,
        ResourceQuotaScope.PriorityClass => spec.PriorityClassName.Length > 0,
        ResourceQuotaScope.CrossNamespacePodAffinity => CrossesNamespaces(spec.Affinity),
        _ => false,
    };

    private static bool CrossesNamespaces(Affinity? affinity)
    {
        IEnumerable<PodAffinityTerm> terms =
        [
            .. affinity?.PodAffinity?.RequiredDuringSchedulingIgnoredDuringExecution ?? [],
            .. affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution ?? [],
            .. (affinity?.PodAffinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? []).Select(weighted => weighted.PodAffinityTerm),
            .. (affinity?.PodAntiAffinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? []).Select(
                weighted => weighted.PodAffinityTerm),
        ];
        return terms.Any(term => term.Namespaces.Count > 0 || term.NamespaceSelector is not null);
    }
}
