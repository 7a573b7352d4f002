using Hive.Objects;

namespace Hive.Transfer.Volumes;

/// <summary>Gives a claim of the class <c>standby</c> to another node. The other such claims of its pods go with it.</summary>
internal sealed class StandbyMove(StandbyClaim claim)
{
    /// <summary>The pods run until the node has a copy, and no write is lost.</summary>
    public async Task MoveAsync(string node)
    {
        StandbyRecord before = await claim.ReadRecordAsync();
        bool isOrdered = before.Primary == node || before.Target == node;
        if (!isOrdered)
        {
            await CheckAsync(node);
            await claim.UpdateAsync(record => claim.DemandSettled(record) with { Target = node });
            claim.Reporter.Say($"copying {claim.Name} to {node}. Its pods stop only for the last changes");
        }
        StandbyRecord? after = await claim.CompleteChangeAsync(HasMoveEnded);
        bool hasArrived = after?.Primary == node;
        bool hasFailedOver = after?.LastFailover != before.LastFailover;
        if (!hasArrived || hasFailedOver)
        {
            string why = ShellCommand.Cite($"hive why -n {claim.Namespace}");
            throw new VolumeFailure($"the move has not ended in order, and {claim.Name} is on {after?.Primary}; ask {why}");
        }
        claim.Reporter.Say($"{claim.Name} is on {node}");
    }

    /// <summary>The primary as the target tells the leader to end the move of all partners.</summary>
    public async Task CancelAsync()
    {
        StandbyRecord after = await claim.UpdateAsync(record => record.Target is null
            ? throw new VolumeFailure($"{claim.Name} is not being moved")
            : record with { Target = record.Primary });
        claim.Reporter.Say($"{claim.Name} stays on {after.Primary}");
    }

    /// <summary>Returns the failure for which the claim waits. It has an offer.</summary>
    /// <param name="node">The node that the user expects, or null.</param>
    public async Task<StandbyProblem> FindOfferAsync(string? node)
    {
        StandbyRecord record = await claim.ReadRecordAsync();
        if (record.Problem is not { StopsPods: true } problem)
        {
            throw new VolumeFailure($"{claim.Name} does not wait for a failover; `hive volume move` moves it without a loss");
        }
        if (problem.Offer is null) throw new VolumeFailure($"no copy of {claim.Name} can be accepted: {problem.Text}");
        bool isExpected = node is null || node == problem.Offer;
        if (!isExpected) throw new VolumeFailure($"the newest copy of {claim.Name} is on {problem.Offer}, and not on {node}");
        return problem;
    }

    public async Task AcceptAsync(StandbyProblem shown)
    {
        await claim.UpdateAsync(record => record.Problem == shown
            ? record.WithConsent(shown)
            : throw new VolumeFailure($"the state of {claim.Name} has changed meanwhile; repeat this command"));
        StandbyRecord? after = await claim.CompleteChangeAsync(HasConsentEnded);
        bool isOnAcceptedCopy = after is { Setback: null } && after.Primary == shown.Offer;
        if (!isOnAcceptedCopy && after?.Problem is { StopsPods: true } problem)
        {
            throw new VolumeFailure($"the state of {claim.Name} has changed meanwhile, so it still waits: {problem.Text}");
        }
        claim.Reporter.Say($"{claim.Name} is on {after?.Primary}");
    }

    private static bool HasMoveEnded(StandbyRecord? record) => record?.Target is null && !IsBeingPromoted(record);

    private static bool HasConsentEnded(StandbyRecord? record) => record?.Accepted is null && !IsBeingPromoted(record);

    private static bool IsBeingPromoted(StandbyRecord? record) => record is { IsStarted: false, Base: not null };

    private async Task CheckAsync(string node)
    {
        await claim.CheckPodsAsync();
        (PersistentVolumeClaim stored, _) = await claim.ReadAsync();
        Pod[] pods = await claim.Objects.UsersAsync(stored);
        Node target = await claim.Objects.GetAsync<Node>("", node);
        if (NodeFit.Obstacle(target, pods) is { } obstacle)
        {
            throw new VolumeFailure($"{obstacle}; change that, or choose another node");
        }
        (_, string? lack) = await claim.AskAsync(node);
        if (lack is not null) throw new VolumeFailure($"{node} cannot hold the volume, because {lack}");
    }
}
