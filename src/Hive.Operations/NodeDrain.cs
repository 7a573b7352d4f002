namespace Hive.Operations;

/// <summary>Cordons a node, evicts its pods within their disruption budgets, and waits for its volumes with a standby.</summary>
/// <param name="LosesPods">Allows to evict pods that no controller brings back.</param>
/// <param name="LosesFiles">Allows to evict pods that lose the files of an emptyDir.</param>
public sealed record NodeDrain(string Node, bool LosesPods, bool LosesFiles, long TimeoutSeconds) : Workflow
{
    public bool IsCordoned { get; init; }

    /// <summary>True once each pod's eviction was tried. The timeout counts only then.</summary>
    public bool HasAskedAll { get; init; }

    private string WayBack => $"{ShellCommand.Cite($"hive node uncordon {Node}")} lets it take pods again.";

    private string NotDrained => $"{Node} is cordoned, but not drained. {WayBack}";

    public override string Describe() => $"drain {Node}";

    public override IEnumerable<RequiredRight> ListRights() => [new("patch", "nodes", Name: Node)];

    public override bool OutlastsObstacles() => true;

    public override IEnumerable<string> Preview(Facts facts) => DrainPlan.Preview(facts.PodsOn(Node));

    public override Decision Next(Facts facts)
    {
        if (!IsCordoned)
        {
            Step cordon = Step.SetSpec<Node>("", Node, "unschedulable", true);
            return new Decision.Run(cordon, this with { IsCordoned = true }, $"{Node} is cordoned");
        }
        if (IsUncordoned(facts)) return Decision.Fail($"{Node} takes pods again, so its drain has ended");

        var plan = DrainPlan.Of(facts.PodsOn(Node), LosesPods, LosesFiles);
        if (plan.Refusals.Count > 0) return Decision.Fail([.. plan.Refusals, NotDrained]);
        return plan.Evicted.Count > 0 ? Evict(plan, facts).Warn(plan.Warnings) : AwaitVolumes(facts);
    }

    public override Decision Cancel(Facts facts) => IsCordoned ? new Decision.Done().Say(NotDrained) : new Decision.Done();

    public override Decision Refused(OperationRefusal refusal, Facts facts)
    {
        if (refusal.IsPassing && !IsLate(facts)) return new Decision.Hindered(refusal.Message);
        return IsCordoned ? Decision.Fail(refusal.Message, NotDrained) : Decision.Fail(refusal.Message);
    }

    private static string Straggler(Pod pod) =>
        $"{DrainPlan.NameOf(pod)} is still there; ask {ShellCommand.Cite($"hive why -n {pod.Namespace} pod/{pod.Name}")}";

    private static string Evicted(Facts facts, Pod pod)
    {
        string evicted = $"{DrainPlan.NameOf(pod)} is evicted";
        if (StandbyHandover.FindStandby(facts, pod) is { } standby) return $"{evicted}. Its data moves to the standby on {standby}";

        bool hasClaim = pod.Spec.Volumes.Any(volume => volume.PersistentVolumeClaim is not null);
        return hasClaim ? $"{evicted}. If its volume is a local one, its successor waits for the node" : evicted;
    }

    private bool IsLate(Facts facts) => facts.Age.TotalSeconds >= TimeoutSeconds;

    /// <summary>A role that may only cordon and evict cannot read the node.</summary>
    private bool IsUncordoned(Facts facts)
    {
        var question = new Question.OneObject(KindOf<Node>.Definition, "", Node);
        if (facts.RefusalOf(question) is { Code: OperationRefusal.Forbidden }) return false;
        return facts.Find<Node>("", Node) is { Spec.Unschedulable: false };
    }

    private Decision Evict(DrainPlan plan, Facts facts)
    {
        if (HasAskedAll && IsLate(facts)) return Decision.Fail([.. plan.Evicted.Select(Straggler), NotDrained]);

        List<string> obstacles = [];
        foreach (Pod pod in plan.Evicted.Where(pod => pod.Metadata.DeletionTimestamp is null))
        {
            if (PodStatuses.IsReady(pod) && StandbyHandover.FindMissingCopy(facts, pod) is { } missing)
            {
                obstacles.Add($"{DrainPlan.NameOf(pod)} waits: {missing}");
                continue;
            }
            var eviction = new Step.Evict(pod);
            if (facts.RefusalOf(eviction) is not { } refusal) return new Decision.Run(eviction, Success: Evicted(facts, pod));

            bool isGone = refusal.Code is OperationRefusal.NotFound or OperationRefusal.Conflict;
            if (isGone) continue;
            if (!refusal.IsPassing) return Decision.Fail($"{DrainPlan.NameOf(pod)}: {refusal.Message}", NotDrained);
            obstacles.Add($"{DrainPlan.NameOf(pod)} waits: {refusal.Message}");
        }
        if (!HasAskedAll) return new Decision.Advance(this with { HasAskedAll = true }).Say(obstacles);
        if (obstacles.Count > 0) return new Decision.Hindered(obstacles[0]).Say(obstacles);
        return PodRestart.AwaitEnd(facts, plan.Evicted[0]);
    }

    private Decision AwaitVolumes(Facts facts)
    {
        var handover = StandbyHandover.Of(facts, Node, facts.Age);
        if (handover.Unfinished is not [var first, ..])
        {
            return new Decision.Done().Warn(handover.Warnings).Say($"{Node} is drained. {WayBack}");
        }
        if (IsLate(facts)) return Decision.Fail([.. handover.Unfinished, NotDrained]);
        return new Decision.Wait(first).Warn(handover.Warnings).Say(handover.Unfinished);
    }
}
