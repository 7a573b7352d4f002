using Hive.Store;

namespace Hive.Control.Shell;

/// <summary>
/// A period in which this member leads. It starts when the first entry of its own term is applied,
/// and ends when the term is lost.
/// </summary>
public sealed record ControlScope(Term Term, Revision FirstOfTerm, CancellationToken Lost);

/// <summary>The queen's services for the control plane: store, clock, leadership, and proposals.</summary>
public interface IControlHost
{
    KeyValueStore Store { get; }

    /// <summary>The log time and wall time that the leader would stamp now.</summary>
    Stamp Now { get; }

    /// <summary>How much of its quota the store uses.</summary>
    SpaceLevel Space => SpaceLevel.Plenty;

    /// <summary>Waits until this member leads and has applied the first entry of its term.</summary>
    ValueTask<ControlScope> WaitForLeadershipAsync(CancellationToken cancellation);

    /// <summary>
    /// Sends a GET request to the cluster's own API server, with full permissions. Always returns
    /// within a limited time.
    /// </summary>
    ValueTask<(int Code, ReadOnlyMemory<byte> Body)> AskAsync(string path, CancellationToken cancellation);

    /// <summary>
    /// Proposes a batch to this member's own log, in the order of the calls. Never forwards it.
    /// Returns when the batch was applied, when it certainly will not be, or when its result cannot
    /// be known.
    /// </summary>
    ValueTask<ControlProposal> ProposeAsync(ControlBatchCommand batch, CancellationToken cancellation);

    /// <summary>Sends the objects to the matching webhooks.</summary>
    ValueTask<ControlInput.Reviewed> ReviewAsync(PlanReview review, CancellationToken cancellation);
}

/// <summary>The result of a proposal of the control plane.</summary>
/// <param name="Applied">Set if <paramref name="Fate"/> is Applied or Fenced, otherwise null.</param>
public readonly record struct ControlProposal(BatchFate Fate, ApplyResult? Applied);
