namespace Hive.Operations;

/// <summary>
/// Gives a claim of the class <c>standby</c> to another node. The other such claims of its pods go with it.
/// The pods run until that node has a copy, and no write is lost.
/// </summary>
public sealed record StandbyMove(string Namespace, string Claim, string Node) : StandbyWorkflow
{
    /// <summary>True once the checks have passed.</summary>
    public bool IsChecked { get; init; }

    /// <summary>The last failover at the time of the checks.</summary>
    public StandbyFailover? LastFailover { get; init; }

    public bool IsOrdered { get; init; }

    public override string Describe() => $"move {Namespace}/{Claim} to {Node}";

    public override IEnumerable<string> ListClaims() => [$"{Namespace}/{Claim}"];

    public override bool Supersedes(Workflow running) => running is StandbyMove;

    public override Decision Next(Facts facts)
    {
        BoundClaim bound = BoundClaim.Get(facts, Namespace, Claim);
        if (!IsOrdered) return Order(facts, bound);

        StandbyRecord? record = bound.Standby;
        if (record?.Candidate == Node && FindTransferProblem(facts, bound, record) is { } problem) return new Decision.Hindered(problem);
        if (AwaitOrder(facts, bound, HasEnded(record)) is { } waiting) return waiting;
        bool hasArrived = record?.Primary == Node && record.LastFailover == LastFailover;
        if (hasArrived) return new Decision.Done().Say($"{Claim} is on {Node}");

        string why = ShellCommand.Cite($"hive why -n {Namespace}");
        return Decision.Fail($"the move has not ended in order, and {Claim} is on {record?.Primary}; ask {why}");
    }

    /// <summary>The primary as the target tells the leader to end the move of all partners.</summary>
    public override Decision Cancel(Facts facts)
    {
        if (facts.Find<PersistentVolumeClaim>(Namespace, Claim) is not { } claim) return new Decision.Done();
        if (BoundClaim.Find(facts, claim) is not { Standby: { } record } bound) return new Decision.Done();

        bool isMoving = record.Target is not null && record.Target != record.Primary;
        if (isMoving) return new Decision.Run(bound.Order(record with { Target = record.Primary }));
        return new PodRestart(facts, bound.Volume, []).Next() ?? new Decision.Done().Say($"{Claim} stays on {record.Primary}");
    }

    private protected override (string Namespace, string Name)? NameClaim() => (Namespace, Claim);

    /// <summary>A move for a drain or a shutdown has no target, and may take the claim away from the wanted node.</summary>
    private static bool HasEnded(StandbyRecord? record) =>
        record?.Target is null && record?.Change?.Kind != StandbyChangeKind.Move && !IsBeingPromoted(record);

    private string? FindTransferProblem(Facts facts, BoundClaim bound, StandbyRecord record)
    {
        bool isAnswered = facts.RefusalOf(new Question.Replica(bound.Folder, record.Primary)) is null;
        string? failure = isAnswered ? facts.AskForReplica(bound.Folder, record.Primary).Replica?.CandidateProblem : null;
        return failure is null ? null : $"{Claim}: the transfer to {Node} fails: {failure}";
    }

    private Decision Order(Facts facts, BoundClaim bound)
    {
        StandbyRecord record = bound.DemandStandby();
        bool isUnderway = record.Target == Node || (record.Primary == Node && record.Target is null);
        if (!IsChecked)
        {
            if (!isUnderway && record.Primary != Node) Check(facts, bound);
            return new Decision.Advance(this with { IsChecked = true, LastFailover = record.LastFailover });
        }
        StandbyMove ordered = this with { IsOrdered = true };
        if (isUnderway) return new Decision.Advance(ordered);
        if (record.Primary == Node) return new Decision.Run(bound.Order(record with { Target = Node }), ordered);

        string line = $"copying {Claim} to {Node}. Its pods stop only for the last changes";
        return new Decision.Run(bound.Order(bound.DemandSettled() with { Target = Node }), ordered, line);
    }

    private void Check(Facts facts, BoundClaim bound)
    {
        bound.CheckPods(facts);
        NodeFit.Demand(facts.Get<Node>("", Node), facts.UsersOf(bound.Claim));
        string? lack = facts.AskForReplica(bound.Folder, Node).Lack;
        if (lack is not null) throw new OperationRefusal($"{Node} cannot hold the volume, because {lack}");
    }
}
