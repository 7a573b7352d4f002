using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// A ReplicaSet of a Deployment during a reconcile, with its stored state and the planned changes.
/// Its counts are conservative: the status is written together with the pods that it counts, but
/// the spec may be newer.
/// </summary>
public sealed class RolloutSet(Stored<ReplicaSet>? stored, ReplicaSet value)
{
    /// <summary>Null if this plan creates it.</summary>
    public Stored<ReplicaSet>? Stored { get; } = stored;

    public ReplicaSet Value { get; set; } = value;

    public string Name => Value.Name;

    /// <summary>The requested number of pods, including planned changes.</summary>
    public int Replicas => Value.Spec.Replicas ?? 1;

    /// <summary>
    /// Upper bound of existing pods. Includes pods that still exist although they are no longer
    /// requested.
    /// </summary>
    public int PodsAtMost => Math.Max(Replicas, Value.Status.Replicas);

    /// <summary>
    /// Lower bound of available pods. Excludes pods above the requested number, which are about to
    /// be deleted.
    /// </summary>
    public int AvailableAtLeast => Math.Min(Replicas, Value.Status.AvailableReplicas);

    public void ScaleTo(int replicas) => Value = Value with { Spec = Value.Spec with { Replicas = replicas } };

    public void Annotate(StringMap annotations) => Value = Value with { Metadata = Value.Metadata with { Annotations = annotations } };
}

/// <summary>A Deployment with its ReplicaSets and the limits of its strategy.</summary>
public sealed class Rollout
{
    public Rollout(Deployment deployment, List<RolloutSet> sets)
    {
        Deployment = deployment;
        Sets = sets;
        Wanted = deployment.Spec.Replicas ?? 1;
        IsRolling = deployment.Spec.Strategy.Type != DeploymentStrategyType.Recreate;
        (MaxSurge, MaxUnavailable) = Bounds();
    }

    public Deployment Deployment { get; }

    /// <summary>All ReplicaSets of the Deployment, oldest first.</summary>
    public List<RolloutSet> Sets { get; }

    /// <summary>The ReplicaSet with the current template. Null until it is created.</summary>
    public RolloutSet? New { get; set; }

    public IEnumerable<RolloutSet> Old => Sets.Where(set => set != New);

    /// <summary>The number of pods that the user requested.</summary>
    public int Wanted { get; }

    public bool IsRolling { get; }

    /// <summary>Maximum number of pods above <see cref="Wanted"/>.</summary>
    public int MaxSurge { get; }

    /// <summary>Maximum number of unavailable pods among <see cref="Wanted"/>.</summary>
    public int MaxUnavailable { get; }

    public int TotalReplicas => Sets.Sum(set => set.Replicas);

    /// <summary>The rollout without its planned changes.</summary>
    public Rollout AsStored()
    {
        List<RolloutSet> sets = [.. Sets.Where(set => set.Stored is not null).Select(set => new RolloutSet(set.Stored, set.Stored!.Value))];
        return new Rollout(Deployment, sets) { New = sets.Find(set => set.Stored == New?.Stored) };
    }

    /// <summary>
    /// Surge is rounded up, unavailability down. If both are zero, one pod may be unavailable,
    /// because otherwise nothing could change. The API documentation defines it this way.
    /// </summary>
    private (int Surge, int Unavailable) Bounds()
    {
        if (!IsRolling) return (0, Wanted);
        var rolling = Deployment.Spec.Strategy.RollingUpdate;
        if (!(rolling?.MaxSurge ?? "25%").TryScale(Wanted, roundUp: true, out int surge)) surge = 0;
        if (!(rolling?.MaxUnavailable ?? "25%").TryScale(Wanted, roundUp: false, out int unavailable)) unavailable = 0;
        if (surge <= 0 && unavailable <= 0) unavailable = 1;
        return (Math.Max(0, surge), Math.Clamp(unavailable, 0, Wanted));
    }
}
