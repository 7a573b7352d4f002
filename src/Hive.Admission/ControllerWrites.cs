using Hive.Objects;

namespace Hive.Admission;

/// <summary>One write of a controller.</summary>
/// <param name="Old">Null for a creation.</param>
/// <param name="New">Null for a removal.</param>
public record ControllerWrite(HiveObject? Old, HiveObject? New, ControllerWriter Writer)
{
    /// <summary>The sub-resource that takes the whole change. Empty if the changed parts decide.</summary>
    public string Subresource { get; init; } = "";

    /// <summary>The object goes now, or its deletion begins.</summary>
    public bool IsDeletion => New is null || (Old is { Metadata.DeletionTimestamp: null } && New.Metadata.DeletionTimestamp is not null);
}

/// <summary>
/// Writes of controllers as webhooks, policies and field owners see them: as the requests by which
/// Kubernetes' controllers would have made them. One write can stand for several requests.
/// </summary>
public static class ControllerWrites
{
    private const string Status = "status";

    /// <summary>
    /// Whether the cluster has any webhook or policy. Most clusters have none, and then writes need
    /// no check.
    /// </summary>
    public static bool AreJudged(IClusterReader cluster) =>
        cluster.All<ValidatingAdmissionPolicyBinding>().Any() || cluster.All<MutatingWebhookConfiguration>().Any()
        || cluster.All<ValidatingWebhookConfiguration>().Any() || cluster.All<MutatingAdmissionPolicyBinding>().Any();

    /// <summary>The requests of a write, in order. Empty if the kind of the object is not known.</summary>
    public static IReadOnlyList<AdmissionCall> CallsFor(ControllerWrite write, IClusterReader cluster)
    {
        var (old, value, _) = write;
        HiveObject item = value ?? old ?? throw Invariant.Fail("a write has an object");
        if (KindOf(item, cluster, write.Subresource) is not { } kind) return [];
        ControllerWriter writer = write.Writer.In(cluster.Settings);
        Time now = item.Metadata.CreationTimestamp ?? default;
        if (old is null)
        {
            bool generated = HasGeneratedName(item);
            return [new(kind, null, item, "", writer, cluster, item.Metadata.Uid, now) { HasGeneratedName = generated, IsPlanned = true }];
        }
        string uid = $"{item.Metadata.Uid}/{old.Metadata.ResourceVersion}";
        if (old is Pod { Spec.NodeName: "" } && value is Pod { Spec.NodeName.Length: > 0 } bound)
        {
            return [new(kind, old, value, "binding", ControllerWriter.Scheduler, cluster, uid, now) { Body = BindingOf(bound) }];
        }
        List<AdmissionCall> calls = [.. Updates(kind, write).Select(update =>
            new AdmissionCall(kind, update.Before, update.After, update.Part, writer, cluster, $"{uid}/{update.Part}", now))];
        if (write.IsDeletion && !IsRelease(write)) calls.Add(new(kind, old, old, "", writer, cluster, uid, now) { IsDelete = true });
        return calls;
    }

    /// <summary>The object to store, after webhooks have changed the calls of <see cref="CallsFor"/>.</summary>
    public static HiveObject ResultOf(ControllerWrite write, IReadOnlyList<AdmissionCall> calls)
    {
        if (write.IsDeletion || calls.Count == 0) return write.New ?? write.Old!;
        HiveObject result = calls is [var main, var status] ? main.Kind.WithStatus(main.New, status.New) : calls[0].New;
        // The plan has already chosen the key.
        return result with { Metadata = result.Metadata with { Name = write.New!.Name } };
    }

    /// <summary>
    /// The field owners after a write. As in Kubernetes, an update gives no owners to an object that
    /// has none, such as one that a controller of an earlier release has created.
    /// </summary>
    public static IReadOnlyList<ManagedFieldsEntry> OwnersAfter(ControllerWrite write, IClusterReader cluster, Time now)
    {
        string manager = write.Writer.Manager;
        IReadOnlyList<ManagedFieldsEntry> owners = write.Old?.Metadata.ManagedFields ?? [];
        bool isTracked = manager.Length > 0 && (write.Old is null || owners.Count > 0);
        if (!isTracked || write.New is not { } value || KindOf(value, cluster, write.Subresource) is not { } kind) return owners;
        if (write.Old is null) return ManagedFields.AfterUpdate(kind, null, kind.WithDefaults(value), manager, "", now);
        if (owners is [var only] && only.Manager == manager) write = write with { Old = WithNewAddresses(write.Old, value) };
        foreach (var (part, before, after) in Updates(kind, write))
        {
            owners = ManagedFields.AfterUpdate(kind, WithOwners(before, owners), WithOwners(after, owners), manager, part, now);
        }
        if (manager != ControllerManagers.RoleAggregation) return owners;
        if (value is ClusterRole { Rules.Count: 0 }) return [.. owners.Where(entry => entry.Manager != manager)];
        return [.. owners.Select(entry => entry.Manager == manager ? entry with { Operation = ManagedFieldsOperationType.Apply } : entry)
            .OrderBy(entry => entry.Operation, StringComparer.Ordinal)];
    }

    /// <summary>Hides the change of a list that has one owner as a whole, because comparing thousands of addresses is slow.</summary>
    private static HiveObject WithNewAddresses(HiveObject old, HiveObject value) => (old, value) switch
    {
        (Endpoints { Subsets.Count: > 0 } before, Endpoints { Subsets.Count: > 0 } after) => before with { Subsets = after.Subsets },
        (EndpointSlice { Endpoints.Count: > 0 } before, EndpointSlice { Endpoints.Count: > 0 } after) =>
            before with { Endpoints = after.Endpoints },
        _ => old,
    };

    public static T WithOwners<T>(T item, IReadOnlyList<ManagedFieldsEntry> owners) where T : HiveObject =>
        ReferenceEquals(item.Metadata.ManagedFields, owners)
            ? item
            : item with { Metadata = item.Metadata with { ManagedFields = owners } };

    /// <summary>The updates within a write of an existing object, each with its sub-resource.</summary>
    private static IEnumerable<(string Part, HiveObject Before, HiveObject After)> Updates(KindDefinition kind, ControllerWrite write)
    {
        HiveObject old = write.Old!;
        if (IsRelease(write))
        {
            HiveObject released = old with { Metadata = old.Metadata with { Finalizers = [] } };
            if (released is Namespace space) return [("finalize", old, space with { Spec = new NamespaceSpec() })];
            return [(old is CustomResourceDefinition ? Status : "", old, released)];
        }
        if (write.New is not { } value) return [];
        if (write.IsDeletion)
        {
            // Only a pod is changed before its deletion: it gets a condition, or loses the finalizer of its Job.
            if (value is not Pod) return [];
            string[] kept = [.. old.Metadata.Finalizers.Intersect(value.Metadata.Finalizers, StringComparer.Ordinal)];
            value = value with { Metadata = old.Metadata with { Finalizers = kept } };
            if (kind.Schema.Same(value, old)) return [];
        }
        if (write.Subresource.Length > 0 || kind.FindSubResource(Status) is null) return [(write.Subresource, old, value)];
        if (kind.IsStatusChange(value, old)) return [(Status, old, value)];
        // No controller writes the status of a custom resource.
        if (value is CustomObject) return [("", old, value)];
        HiveObject between = kind.WithStatus(value, old);
        if (kind.Schema.Same(between, value)) return [("", old, value)];
        HiveObject versioned = between with { Metadata = between.Metadata with { ResourceVersion = old.Metadata.ResourceVersion } };
        return [("", old, between), (Status, versioned, value)];
    }

    /// <summary>
    /// True if the write completes a deletion that was requested earlier. Kubernetes' controllers do
    /// this with an update that removes the last finalizer.
    /// </summary>
    private static bool IsRelease(ControllerWrite write) =>
        write is { New: null, Old: { Metadata.DeletionTimestamp: not null } old }
        && (old is Namespace || old.Metadata.Finalizers.Count > 0);

    /// <summary>True if Kubernetes' controller leaves the name to the server. A StatefulSet sets both the name and its prefix.</summary>
    public static bool HasGeneratedName(HiveObject item) =>
        item.Metadata.GenerateName.Length > 0 && item.Metadata.OwnerReferences is not [{ Kind: "StatefulSet" }];

    private static RequestDocument BindingOf(Pod bound) => RequestDocument.Of(new Binding
    {
        Metadata = new ObjectMeta { Name = bound.Metadata.Name, Namespace = bound.Metadata.Namespace, Uid = bound.Metadata.Uid },
        Target = new ObjectReference { Kind = "Node", Name = bound.Spec.NodeName },
    });

    /// <summary>True also for a kube-controller-manager to which an administrator has given a certificate.</summary>
    internal static bool IsController(Writer writer) => writer is ControllerWriter || writer.Name == ControllerWriter.Shared.Name;

    /// <summary>The object from whose template a controller makes a new one. Null for every other write.</summary>
    internal static (KindDefinition Kind, HiveObject Value)? TemplateOwner(AdmissionCall call)
    {
        if (!call.IsCreate || !IsController(call.Writer)) return null;
        OwnerReference? owner = OwnerFacts.ControllerOf(call.New);
        if (owner is null || !KindCatalog.BuiltIn.TryFindKind(owner.ApiVersion, owner.Kind, out KindDefinition? kind)) return null;
        return call.Cluster.All(kind, call.New.Namespace).FirstOrDefault(item => item.Metadata.Uid == owner.Uid) is { } found
            ? (kind, found)
            : null;
    }

    /// <summary>Whether a webhook or a policy is about the write.</summary>
    public static bool IsJudged(ControllerWrite write, IClusterReader cluster) =>
        CallsFor(write, cluster).Any(call => WantedVersions.All(call).Any());

    /// <summary>
    /// The built-in or custom kind of a stored object. Its version is the object's, unless only another
    /// one has the sub-resource and no webhook must convert to it. Returns null if no definition serves the kind.
    /// </summary>
    public static KindDefinition? KindOf(HiveObject item, IClusterReader cluster, string subresource)
    {
        if (item is not CustomObject) return KindCatalog.BuiltIn.Of(item);
        string group = item.ApiVersion.Split('/')[0];
        CustomKind[] served = [.. cluster.All<CustomResourceDefinition>()
            .Where(definition => definition.Spec.Group == group && definition.Status.AcceptedNames.Kind == item.Kind)
            .SelectMany(CustomKind.Of)];
        if (served.Length == 0) return null;
        CustomKind own = served[0].FindVersion(item.ApiVersion) ?? served[0];
        if (own.Conversion is not null) return own;
        return served.Prepend(own).FirstOrDefault(version => version.FindSubResource(subresource) is not null) ?? own;
    }
}
