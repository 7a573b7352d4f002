namespace Hive.Operations;

/// <summary>
/// Work on claims of the class <c>standby</c>. It writes an order into the volume's record, which the rules of
/// <c>Hive.Standby</c> carry out. It then replaces the pods that those rules leave alone.
/// </summary>
public abstract record StandbyWorkflow : Workflow
{
    public override IEnumerable<RequiredRight> ListRights() => [new("patch", "persistentvolumes")];

    public override bool OutlastsObstacles() => true;

    /// <summary>Returns null when the order is carried out, and each pod has its successor.</summary>
    private protected Decision? AwaitOrder(Facts facts, BoundClaim bound, bool isCarriedOut)
    {
        BoundClaim[] group = [bound, .. bound.FindPartners(facts)];
        if (isCarriedOut) return FinishPods(facts, group);

        Decision next = StopPods(facts, group) ?? Waiting(bound);
        return bound.Standby?.Problem is { } problem ? next.Warn($"{bound.Claim.Name}: {problem.Text}") : next;
    }

    private static Decision Waiting(BoundClaim bound)
    {
        string name = bound.Claim.Name;
        if (bound.Standby?.Problem is { } problem) return new Decision.Hindered($"{name}: {problem.Text}");
        return new Decision.Wait($"the claim {name} {bound.Standby?.Change?.Describe() ?? "waits for its nodes"}");
    }

    /// <summary>Pods are stopped only while the record keeps their successors away.</summary>
    private Decision? StopPods(Facts facts, BoundClaim[] group)
    {
        foreach (BoundClaim one in group)
        {
            if (one.Standby is not { Change: not null } record) continue;
            if (RestartPods(facts, one, record.Primary, "change") is { } restart) return restart;
        }
        return null;
    }

    /// <summary>Creates the listed pods, and replaces those that wait on a former primary.</summary>
    private Decision? FinishPods(Facts facts, BoundClaim[] group)
    {
        foreach (BoundClaim one in group)
        {
            if (ReplaceLeftPods(facts, one) is { } replacement) return replacement;
            if (new PodRestart(facts, one.Volume, []).Next() is { } creation) return creation;
        }
        return null;
    }

    private Decision? ReplaceLeftPods(Facts facts, BoundClaim bound)
    {
        if (bound.Standby is not { IsSettled: true } record) return null;
        IEnumerable<string> nodes = facts.UsersOf(bound.Claim).Where(pod => !Fencing.IsFenced(pod)).Select(pod => pod.Spec.NodeName);
        foreach (string node in nodes.Except(["", record.Primary]))
        {
            bound.CheckPods(facts);
            if (RestartPods(facts, bound, node, "end") is { } restart) return restart;
        }
        return null;
    }

    /// <summary>True from the choice of a new primary until it has its writable copy.</summary>
    private protected static bool IsBeingPromoted(StandbyRecord? record) => record is { IsStarted: false, Base: not null };
}
