using System.Text.Json.Serialization;

namespace Hive.Operations;

public enum OperationState { Underway, Hindered, Done, Failed, Cancelled, NeedsClient }

/// <summary>How far a long step has come.</summary>
/// <param name="Verb">Stands before the number, such as "copied".</param>
public sealed record StepProgress(string Verb, long Bytes, long Remaining);

/// <summary>The state of one operation. Its times are those of a clock that never goes back.</summary>
public sealed record OperationRecord(Workflow Workflow, TimeSpan Began)
{
    public OperationState State { get; init; }

    /// <summary>What the operation waits for. Null while it runs steps, and after its end.</summary>
    public string? Reason { get; init; }

    /// <summary>When an obstacle first stopped the operation. It stays while a refused step is tried again.</summary>
    public TimeSpan? HinderedSince { get; init; }

    public TimeSpan? EndedAt { get; init; }

    public bool IsCancelling { get; init; }

    /// <inheritdoc cref="Facts.IsAdopted"/>
    public bool IsAdopted { get; init; }

    public IReadOnlyList<OperationLine> Lines { get => field ?? []; init; }

    public StepProgress? Progress { get; init; }

    [JsonIgnore]
    public bool HasEnded => State is not (OperationState.Underway or OperationState.Hindered);

    public TimeSpan HinderedFor(TimeSpan now) => now - (HinderedSince ?? now);

    /// <exception cref="OpenQuestionException">The facts lack an answer.</exception>
    public Decision Decide(Facts facts)
    {
        Invariant.Check(!HasEnded);
        try
        {
            Decision decision = Workflow.CheckClaim(facts) ?? (IsCancelling ? Workflow.Cancel(facts) : Workflow.Next(facts));
            OperationRefusal? earlier = decision is Decision.Run run ? facts.RefusalOf(run.Step) : null;
            return earlier is null ? decision : Refused(earlier, facts);
        }
        catch (OperationRefusal refusal)
        {
            return Refused(refusal, facts);
        }
    }

    /// <summary>Returns the record after a decision. For a step, that is the record before its result.</summary>
    public OperationRecord With(Decision decision, TimeSpan now)
    {
        OperationRecord told = Told(decision.Lines);
        return decision switch
        {
            Decision.Run => told,
            Decision.Advance advance => told.Underway() with { Workflow = advance.Next },
            Decision.Wait wait => told.Underway() with { Reason = wait.Reason },
            Decision.Hindered hindered => told.HinderedBy(hindered.Reason, now),
            Decision.Abandon => told.Underway() with { IsCancelling = true, IsAdopted = true },
            Decision.NeedsClient client => told.Ended(OperationState.NeedsClient, now) with { Reason = client.Reason },
            Decision.Done => told.Ended(IsCancelling ? OperationState.Cancelled : OperationState.Done, now),
            Decision.Failed => told.Ended(OperationState.Failed, now),
            _ => throw Invariant.Fail($"no rule for {decision}"),
        };
    }

    /// <summary>Returns the record while a long step runs.</summary>
    public OperationRecord Working(StepProgress? progress) =>
        this with { State = OperationState.Underway, Reason = null, Progress = progress };

    public OperationRecord AfterSuccess(Decision.Run run)
    {
        OperationRecord told = run.Success is { } line ? Told([new OperationLine(LineKind.Result, line)]) : this;
        return told.Underway() with { Workflow = run.Then ?? Workflow };
    }

    /// <summary>Adds the lines that the user has not got yet.</summary>
    public OperationRecord Told(IEnumerable<OperationLine> lines)
    {
        List<OperationLine> all = [.. Lines];
        foreach (OperationLine line in lines.Select(Shortened).Except(Lines))
        {
            int room = line.Kind == LineKind.Error ? 2 * OperationLimits.Lines : OperationLimits.Lines;
            if (all.Count < room) all.Add(line);
        }
        return all.Count == Lines.Count ? this : this with { Lines = all };
    }

    public OperationRecord Ended(OperationState state, TimeSpan now) =>
        Underway() with { State = state, EndedAt = now };

    private static OperationLine Shortened(OperationLine line) =>
        line.Text.Length <= OperationLimits.LineLength ? line : line with { Text = line.Text[..OperationLimits.LineLength] + "..." };

    private Decision Refused(OperationRefusal refusal, Facts facts)
    {
        bool hasWaited = facts.HinderedFor >= OperationLimits.Patience;
        bool isAbandoned = refusal.LacksRights && (hasWaited || IsCancelling) && !IsAdopted && Workflow.HoldsPodsAway();
        if (isAbandoned) return new Decision.Abandon().Warn(refusal.Message);
        bool mayPass = refusal.IsPassing || (!hasWaited && refusal.Code != OperationRefusal.NeedsUser);
        if (IsCancelling) return mayPass ? new Decision.Hindered(refusal.Message) : Decision.Fail(refusal.Message);

        Decision decision = Workflow.Refused(refusal, facts);
        Invariant.Check(decision is not Decision.Run);
        return decision;
    }

    private OperationRecord Underway() => Working(progress: null) with { HinderedSince = null };

    private OperationRecord HinderedBy(string reason, TimeSpan now) => this with
    {
        State = OperationState.Hindered,
        HinderedSince = HinderedSince ?? now,
        Reason = reason,
        Progress = null,
    };
}
