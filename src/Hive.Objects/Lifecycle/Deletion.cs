namespace Hive.Objects;

/// <summary>
/// What a delete request does to an object. A pod on a node is first stopped with a grace period.
/// An object with finalizers stays until the last finalizer is removed. Every other object is
/// removed at once.
/// </summary>
public static class Deletion
{
    /// <summary>
    /// Keeps an owner until the garbage collector has removed it from the owner references of its
    /// dependents.
    /// </summary>
    public const string OrphanFinalizer = "orphan";

    /// <summary>Keeps an owner until the dependents that block its deletion are deleted.</summary>
    public const string ForegroundFinalizer = "foregroundDeletion";

    /// <summary>Keeps a custom resource definition until all its objects are deleted.</summary>
    public const string CustomResourceFinalizer = "customresourcecleanup.apiextensions.k8s.io";

    /// <summary>Keeps a claim, and with it the data on its volume, until no pod uses the claim.</summary>
    public const string ClaimFinalizer = "kubernetes.io/pvc-protection";

    /// <summary>Keeps a persistent volume until the claim that holds it is gone.</summary>
    public const string VolumeFinalizer = "kubernetes.io/pv-protection";

    /// <summary>Keeps a class of volume attributes until no claim or volume names it.</summary>
    public const string AttributesFinalizer = "kubernetes.io/vac-protection";

    private const long DefaultGraceSeconds = 30;

    /// <summary>
    /// The object after a delete request; the same reference if the request changes nothing. A
    /// later request can only shorten the grace period.
    /// </summary>
    public static HiveObject Request(HiveObject value, DeleteOptions options, Time now)
    {
        var old = value.Metadata;
        var grace = GraceOf(value, options.GracePeriodSeconds);
        var finalizers = Finalizers(old.Finalizers, options);
        if (old.DeletionTimestamp is null && Protection(value) is { } protection && !finalizers.Contains(protection))
        {
            finalizers = [.. finalizers, protection];
        }
        var meta = old with { ResourceVersion = "", Finalizers = finalizers };
        if (old.DeletionTimestamp is not { } planned)
        {
            meta = meta with
            {
                DeletionTimestamp = now.AddSeconds(grace),
                DeletionGracePeriodSeconds = value is Namespace ? null : grace,
                Generation = old.Generation > 0 ? old.Generation + 1 : 0,
            };
        }
        else if (grace < (old.DeletionGracePeriodSeconds ?? 0))
        {
            var begun = planned.AddSeconds(-(old.DeletionGracePeriodSeconds ?? 0));
            var sooner = begun.AddSeconds(grace) > now ? begun.AddSeconds(grace) : now;
            meta = meta with { DeletionTimestamp = sooner < planned ? sooner : planned, DeletionGracePeriodSeconds = grace };
        }
        else if (ReferenceEquals(finalizers, old.Finalizers))
        {
            return value;
        }
        var marked = value with { Metadata = meta };
        return marked is Namespace space ? space with { Status = space.Status with { Phase = NamespacePhase.Terminating } } : marked;
    }

    /// <summary>
    /// The options of a client's request with the kind's default. As in Kubernetes, a
    /// ReplicationController leaves its pods behind, unless a policy or a finalizer says otherwise.
    /// A Job does not, because clients of earlier releases stop its pods by such a request.
    /// </summary>
    public static DeleteOptions WithDefaultPolicy(HiveObject value, DeleteOptions options)
    {
        bool isChosen = options.PropagationPolicy is not null
            || options.OrphanDependents is not null
            || value.Metadata.Finalizers.Contains(ForegroundFinalizer);
        bool orphans = !isChosen && value is ReplicationController;
        return orphans ? options with { PropagationPolicy = DeletionPropagation.Orphan } : options;
    }

    /// <summary>The metadata of a new claim or volume, with its finalizer. One that is stored without it gets it at its deletion.</summary>
    internal static ObjectMeta WithProtection(HiveObject value) =>
        Protection(value) is { } protection && !value.Metadata.Finalizers.Contains(protection)
            ? value.Metadata with { Finalizers = [.. value.Metadata.Finalizers, protection] }
            : value.Metadata;

    // A definition stays until its objects are gone, a claim until its pods are, and a volume until its claim is.
    private static string? Protection(HiveObject value) => value switch
    {
        CustomResourceDefinition => CustomResourceFinalizer,
        PersistentVolumeClaim => ClaimFinalizer,
        PersistentVolume => VolumeFinalizer,
        VolumeAttributesClass => AttributesFinalizer,
        _ => null,
    };

    /// <summary>
    /// True if deletion was requested and nothing delays it any more. A write that leads to this
    /// state removes the object.
    /// </summary>
    public static bool IsDue(HiveObject value)
    {
        if (value.Metadata.DeletionTimestamp is null || value.Metadata.Finalizers.Count > 0) return false;
        if (value is Namespace space) return space.Spec.Finalizers.Count == 0;
        return value is not Pod || value.Metadata.DeletionGracePeriodSeconds is null or 0;
    }

    /// <summary>
    /// Zero for a pod that is not on a node or has ended, because no container has to stop.
    /// </summary>
    private static long GraceOf(HiveObject value, long? asked)
    {
        if (value is not Pod pod || pod.Spec.NodeName.Length == 0 || PodStatuses.HasEnded(pod)) return 0;
        var seconds = asked ?? pod.Spec.TerminationGracePeriodSeconds ?? DefaultGraceSeconds;
        return seconds < 0 ? 1 : seconds;
    }

    private static IReadOnlyList<string> Finalizers(IReadOnlyList<string> present, DeleteOptions options)
    {
        if (options.PropagationPolicy is null && options.OrphanDependents is null) return present;
        var orphan = options.PropagationPolicy is null
            ? options.OrphanDependents == true
            : options.PropagationPolicy == DeletionPropagation.Orphan;
        var kept = present.Where(name => name is not (OrphanFinalizer or ForegroundFinalizer));
        if (orphan) kept = kept.Append(OrphanFinalizer);
        if (options.PropagationPolicy == DeletionPropagation.Foreground) kept = kept.Append(ForegroundFinalizer);
        string[] wanted = [.. kept];
        return wanted.SequenceEqual(present) ? present : wanted;
    }
}
