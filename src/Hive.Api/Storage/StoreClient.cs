using System.Diagnostics;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Platform;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>
/// Writes to the store for API requests. While there is no leader or the leader changes, it repeats
/// the command with the same request id, so that it takes effect at most once. The client then
/// waits longer instead of getting an error. If the result is still unknown at the end, the client
/// is told so.
/// </summary>
public sealed class StoreClient(IQueen queen, ApiLimits limits, TimeProvider time, Identifiers? identifiers = null)
{
    /// <summary>The source of identifiers.</summary>
    public Identifiers Identifiers { get; } = identifiers ?? Identifiers.Secure;

    private Term? Term { get; init; }

    /// <summary>A client whose writes have an effect only in this term. Null gives this client.</summary>
    public StoreClient InTerm(Term? term) => term is null ? this : new StoreClient(queen, limits, time, Identifiers) { Term = term };

    /// <summary>Commits an operation. The result may be that a comparison was false.</summary>
    public ValueTask<Outcome<ApplyResult>> MutateAsync(MutateCommand command, CancellationToken cancellation) =>
        ProposeAsync(command with { RequestId = command.RequestId == default ? Identifiers.Request() : command.RequestId },
            repeatable: true, cancellation);

    /// <summary>
    /// Grants a lease with a random id. If the id already exists, an earlier attempt of this call
    /// was successful.
    /// </summary>
    public ValueTask<Outcome<ApplyResult>> GrantAsync(LeaseGrantCommand grant, CancellationToken cancellation) =>
        ProposeAsync(grant, repeatable: true, cancellation);

    /// <summary>
    /// <paramref name="repeatable"/> may be set for commands that can be repeated without harm or
    /// that have a request id.
    /// </summary>
    public async ValueTask<Outcome<ApplyResult>> ProposeAsync(Command command, bool repeatable, CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        bool maybeDone = false;
        while (true)
        {
            if (Outdated is { } refusal) return maybeDone ? Refuse(QueenCode.TimedOut, maybeDone) : refusal;
            if (Term is { } term && queen.Status.Term != term) return Refuse(QueenCode.LeaderChanged, maybeDone);
            ProposalResult answer = await TryAsync(command, cancellation);
            if (maybeDone && answer.Applied?.Error == StoreError.NoSpace) return StatusErrors.UnknownFate("the store has become full");
            if (answer.Code == QueenCode.Ok) return Judge(answer.Applied!);
            maybeDone |= answer.Code is QueenCode.LeaderChanged or QueenCode.TimedOut;
            if (cancellation.IsCancellationRequested) return Refuse(answer.Code, maybeDone);
            bool again = answer.Code == QueenCode.NoLeader || (repeatable && answer.Code is QueenCode.LeaderChanged or QueenCode.TimedOut);
            if (!again || time.GetElapsedTime(begun) > limits.WriteTimeout) return Refuse(answer.Code, maybeDone);
            await Task.Delay(limits.LeaderRetryPause, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellation.IsCancellationRequested) return Refuse(answer.Code, maybeDone);
        }
    }

    /// <summary>
    /// Proposes the command once. If the caller is cancelled, because the client disconnected or
    /// this queen stops, the command may still take effect. So this waits a little longer for the
    /// answer, and then returns "unknown", not "not done".
    /// </summary>
    private async ValueTask<ProposalResult> TryAsync(Command command, CancellationToken cancellation)
    {
        // The span ends when this queen has applied the entry. By then a majority has it in the log.
        using Activity? span = Tracing.Source.StartActivity("log and apply");
        using var end = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using CancellationTokenRegistration late = cancellation.UnsafeRegister(_ => end.CancelAfter(limits.CancelledWriteTimeout), null);
        try
        {
            return await queen.ProposeAsync(Fenced(WithinLevel(command)), end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return new ProposalResult(QueenCode.TimedOut, null);
        }
    }

    /// <summary>Leaves out the author, or the id of its change, while a member cannot read it.</summary>
    private Command WithinLevel(Command command)
    {
        if (command is not MutateCommand { Author: { } author } authored || queen.Status.Level >= Author.ChangeIdLevel) return command;
        return authored with { Author = queen.Status.Level < Author.Level ? null : Author.Of(author.User, author.Program) };
    }

    private Command Fenced(Command command) => Term is { } term ? queen.InTerm(term, command) : command;

    /// <summary>A snapshot that includes every write acknowledged before the call.</summary>
    public async ValueTask<Outcome<StoreSnapshot>> FreshAsync(CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        while (true)
        {
            if (Outdated is { } refusal) return refusal;
            ReadResult answer = await TryReadAsync(cancellation);
            if (answer.Code == QueenCode.Ok) return answer.Snapshot!;
            bool again = answer.Code is QueenCode.NoLeader or QueenCode.LeaderChanged;
            if (!again || time.GetElapsedTime(begun) > limits.WriteTimeout) return Refuse(answer.Code, maybeDone: false);
            await Task.Delay(limits.LeaderRetryPause, time, cancellation);
        }
    }

    /// <summary>This member's snapshot, without a read barrier. It is never older than one from before a restart.</summary>
    public async ValueTask<Outcome<StoreSnapshot>> LocalAsync(CancellationToken cancellation) =>
        await RestartWait.MayServeAsync(queen, cancellation) ? queen.Store.Snapshot() : StatusErrors.Unavailable(RestartWait.Refusal);

    private async ValueTask<ReadResult> TryReadAsync(CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, queen.Alarm.Outdated);
        try
        {
            return await queen.ReadAsync(ending.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new ReadResult(QueenCode.NoLeader, null);
        }
    }

    private StatusError? Outdated => StatusErrors.Outdated(queen.Alarm.Stall);

    /// <inheritdoc cref="IQueen.IsRebuilding"/>
    public bool IsRebuilding => queen.IsRebuilding;

    private Outcome<ApplyResult> Judge(ApplyResult applied) => applied.Error switch
    {
        StoreError.None => applied,
        StoreError.LeaseExists => applied,
        // An earlier attempt may have been applied before the term ended.
        StoreError.GuardFailed when Term is not null => Refuse(QueenCode.LeaderChanged, maybeDone: true),
        StoreError.NoSpace => StatusErrors.NoSpace(WhyNoSpace()),
        StoreError.LeaseNotFound => StatusErrors.BadRequest("the lease does not exist or has ended"),
        _ => StatusErrors.Internal($"the store rejected the command: {applied.Error}"),
    };

    private string WhyNoSpace() => queen switch
    {
        BranchQueen => "the branches of this queen use all the memory that they may: delete one, then try again",
        { Status.IsSpaceLow: true } => "database space exceeded: the disk of this queen is nearly full; free some space, then try again",
        _ => $"database space exceeded: the store uses {queen.Status.Space}; delete objects or keys, or give the queens more memory",
    };

    private static StatusError Refuse(QueenCode code, bool maybeDone) => code switch
    {
        QueenCode.TooManyRequests => StatusErrors.Overloaded,
        QueenCode.TooLarge => new StatusError(413, "RequestEntityTooLarge", "etcdserver: request is too large"),
        _ when maybeDone => StatusErrors.UnknownFate(code == QueenCode.TimedOut ? "the request timed out" : "leadership changed"),
        QueenCode.TimedOut => StatusErrors.Unavailable("the queens did not answer in time"),
        QueenCode.Stopped => StatusErrors.Unavailable("this queen is stopping"),
        QueenCode.Learner => StatusErrors.Unavailable("this queen is a learner"),
        _ => StatusErrors.Unavailable("there is no leader at the moment"),
    };
}
