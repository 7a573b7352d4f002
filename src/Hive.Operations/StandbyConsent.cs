namespace Hive.Operations;

/// <summary>
/// Starts a waiting claim of the class <c>standby</c> on the copy that Hive has offered. It locks no claim,
/// because another operation may wait for this very failover.
/// </summary>
/// <param name="Shown">The problem that the user has read. The consent covers no other.</param>
public sealed record StandbyConsent(string Namespace, string Claim, StandbyProblem Shown) : StandbyWorkflow
{
    public bool IsOrdered { get; init; }

    /// <summary>Returns the failure for which a claim waits. It has an offer.</summary>
    /// <param name="node">The node that the user expects, or null.</param>
    public static StandbyProblem FindOffer(BoundClaim bound, string? node)
    {
        string name = bound.Claim.Name;
        if (bound.DemandStandby().Problem is not { StopsPods: true } problem)
        {
            throw new OperationRefusal($"{name} does not wait for a failover; `hive volume move` moves it without a loss");
        }
        if (problem.Offer is null) throw new OperationRefusal($"no copy of {name} can be accepted: {problem.Text}");
        bool isExpected = node is null || node == problem.Offer;
        if (!isExpected) throw new OperationRefusal($"the newest copy of {name} is on {problem.Offer}, and not on {node}");
        return problem;
    }

    public override string Describe() => $"fail {Namespace}/{Claim} over to {Shown.Offer}";

    public override string? FindCancelRefusal() => "a consent takes effect at once";

    public override Decision Next(Facts facts)
    {
        BoundClaim bound = BoundClaim.Get(facts, Namespace, Claim);
        if (!IsOrdered) return Order(bound);

        StandbyRecord? record = bound.Standby;
        bool isCarriedOut = record?.Accepted is null && !IsBeingPromoted(record);
        if (AwaitOrder(facts, bound, isCarriedOut) is { } waiting) return waiting;
        if (!IsOnAcceptedCopy(record) && record?.Problem is { StopsPods: true } problem)
        {
            return Decision.Fail($"the state of {Claim} has changed meanwhile, so it still waits: {problem.Text}");
        }
        return new Decision.Done().Say($"{Claim} is on {record?.Primary}");
    }

    private protected override (string Namespace, string Name)? NameClaim() => (Namespace, Claim);

    private bool IsOnAcceptedCopy(StandbyRecord? record) => record is { Setback: null } && record.Primary == Shown.Offer;

    private Decision Order(BoundClaim bound)
    {
        StandbyRecord record = bound.DemandStandby();
        StandbyConsent ordered = this with { IsOrdered = true };
        if (record.Problem == Shown) return new Decision.Run(bound.Order(record.WithConsent(Shown)), ordered);

        // An earlier leader may have written the consent.
        bool hasTakenEffect = record.Problem is not { StopsPods: true } && IsOnAcceptedCopy(record);
        if (hasTakenEffect || record.Accepted == Shown.Offer) return new Decision.Advance(ordered);
        return Decision.Fail($"the state of {Claim} has changed meanwhile; repeat this command");
    }
}
