namespace Hive.Upgrades;

/// <summary>How far a machine is. Under one ticket, the stage only rises.</summary>
public enum SwitchStage { Idle, Prepared, Switching, Returning, Done, Failed }

public enum SwitchStep
{
    Wait,

    /// <summary>Fetch and check the new program, and copy the installed one.</summary>
    Prepare,

    /// <summary>Only save the next state.</summary>
    Commit,

    /// <summary>Install the new program, restart the services, and watch their health.</summary>
    Try,

    /// <summary>Install the copy again if it is still there, and restart the services that do not run it.</summary>
    Return,

    /// <summary>Delete the state and the spare programs, and end.</summary>
    Forget,
}

/// <summary>What a machine keeps on its disk during an upgrade.</summary>
/// <param name="Interruptions">The number of trials that have ended without a verdict, as by a power cut.</param>
public sealed record SwitchState(
    string Attempt, string Ticket, SwitchStage Stage = SwitchStage.Idle, string? Problem = null, int Interruptions = 0);

/// <summary>The steps of one machine. Its shell carries a step out, saves the state after it, and then reports.</summary>
public static class MachineSwitch
{
    /// <summary>The state after a start of the shell. A trial without a verdict goes back, and may be repeated once.</summary>
    public static SwitchState Recover(SwitchState saved) => saved.Stage != SwitchStage.Switching ? saved : saved with
    {
        Stage = SwitchStage.Returning,
        Interruptions = saved.Interruptions + 1,
        Problem = saved.Interruptions > 0 ? "the trial of the new program was interrupted twice" : null,
    };

    /// <summary>False for the stages that must go on without any queen.</summary>
    public static bool NeedsOrder(SwitchState state) => state.Stage is not (SwitchStage.Switching or SwitchStage.Returning);

    /// <param name="order">Null if no queen has answered.</param>
    /// <param name="isAllowed">False if the machine may not take part.</param>
    public static SwitchStep Next(SwitchState state, MachineOrder? order, bool isAllowed)
    {
        if (!NeedsOrder(state)) return state.Stage == SwitchStage.Switching ? SwitchStep.Try : SwitchStep.Return;
        if (order is null) return SwitchStep.Wait;
        if (order.Attempt != state.Attempt) return SwitchStep.Forget;
        bool isOrdered = isAllowed && order.Ticket == state.Ticket && order is { Program.IsValid: true, Times.IsValid: true };
        return (state.Stage, order.Goal) switch
        {
            (SwitchStage.Idle, SwitchStage.Prepared) when isOrdered => SwitchStep.Prepare,
            (SwitchStage.Prepared, SwitchStage.Done) when isOrdered => SwitchStep.Commit,
            _ => SwitchStep.Wait,
        };
    }

    /// <param name="problem">Why the step has failed. Null if it has not.</param>
    /// <param name="freshTicket">Used if the machine begins again.</param>
    public static SwitchState After(SwitchState state, SwitchStep step, string? problem, string freshTicket) => (step, problem) switch
    {
        (SwitchStep.Prepare, null) => state with { Stage = SwitchStage.Prepared },
        (SwitchStep.Commit, null) => state with { Stage = SwitchStage.Switching },
        (SwitchStep.Prepare or SwitchStep.Commit, _) => state with { Stage = SwitchStage.Failed, Problem = problem },
        (SwitchStep.Try, null) => state with { Stage = SwitchStage.Done },
        (SwitchStep.Try, _) => state with { Stage = SwitchStage.Returning, Problem = problem },
        (SwitchStep.Return, null) when state.Problem is null => state with { Stage = SwitchStage.Idle, Ticket = freshTicket },
        (SwitchStep.Return, null) =>
            state with { Stage = SwitchStage.Failed, Problem = $"went back to its previous program, because {state.Problem}" },
        _ => state,
    };

    /// <summary>True if a step counts as failed unless this state after it is on the disk. The way back works on a full disk.</summary>
    public static bool MustBeSaved(SwitchState state) => state.Stage is SwitchStage.Prepared or SwitchStage.Switching or SwitchStage.Done;
}
