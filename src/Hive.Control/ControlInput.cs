using System.Collections.Immutable;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>
/// An input of the control plane. There is no other way in which the outside can affect it.
/// </summary>
public abstract record ControlInput
{
    /// <summary>Revisions that were applied, in order and without a gap.</summary>
    public sealed record Applied(ImmutableArray<RevisionChanges> Changes) : ControlInput;

    /// <summary>
    /// The complete state. Sent at the start, and when single changes could not be followed any
    /// more.
    /// </summary>
    public sealed record Rebuilt(StoreSnapshot Snapshot) : ControlInput;

    /// <summary>The result of a proposed batch.</summary>
    public sealed record Decided(BatchResult Result) : ControlInput;

    /// <summary>The API server's answer to a path in <see cref="ControlReady.Ask"/>.</summary>
    public sealed record Answered(ApiAnswer Answer) : ControlInput;

    /// <summary>Webhooks and policies have seen the writes of a plan.</summary>
    /// <param name="Objects">The objects as webhooks left them, in the order of the review.</param>
    /// <param name="Refusals">Why a write must not happen, in the order of the review; null for each write that may.</param>
    public sealed record Reviewed(PlanReview Review, ImmutableArray<HiveObject> Objects, ImmutableArray<Status?> Refusals) : ControlInput;

    /// <summary>How much of its quota the store uses now.</summary>
    public sealed record Measured(SpaceLevel Space) : ControlInput;

    /// <summary>Time passed.</summary>
    public sealed record Tick(Stamp Now) : ControlInput;

    /// <summary>
    /// This member leads and has applied the first entry of its own term. All writes of older terms
    /// are below this revision.
    /// </summary>
    public sealed record Lead(Term Term, Revision FirstOfTerm, Stamp Now) : ControlInput;

    /// <summary>This member no longer leads in this term.</summary>
    public sealed record StandDown(Term Term) : ControlInput;
}

/// <summary>The result of proposing a batch.</summary>
public enum BatchFate : byte
{
    /// <summary>It was applied. Each transaction has its own outcome.</summary>
    Applied,
    /// <summary>It is certainly not in the log, so a new decision is safe.</summary>
    NotProposed,
    /// <summary>It may be in the log, or may still be added.</summary>
    Unknown,
    /// <summary>It was refused as a whole, because its author no longer leads.</summary>
    Fenced,
}

/// <param name="Leadership">The term in which the batch was proposed. Results of an older term are
/// dropped.</param>
/// <param name="At">The store's revision after the batch. Only for <see cref="BatchFate.Applied"/>.</param>
/// <param name="Outcomes">One for each transaction. Only for <see cref="BatchFate.Applied"/>.</param>
public sealed record BatchResult(Term Leadership, long Sequence, BatchFate Fate, Revision At, ImmutableArray<DecisionOutcome> Outcomes);
