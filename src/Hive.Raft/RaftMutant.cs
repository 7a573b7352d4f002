namespace Hive.Raft;

/// <summary>
/// Known bugs, for tests only. Each test suite must detect every bug that is switched on.
/// <see cref="RaftOptions.Mutant"/> cannot be set outside the tests.
/// </summary>
internal enum RaftMutant : byte
{
    None = 0,
    ElectionIgnoresDisks,
    VoteTwice,
    VoteForShorterLog,
    VoteForgetsPromise,
    FirstCallerIsMember,
    MoveInOneEntry,
    RelocationByMajority,
    CommitOlderTermByCounting,
    JointNeedsOneHalfOnly,
    LearnerCounts,
    LeaderCountsUnwrittenEntries,
    ReadWithoutQuorum,
    ReadBeforeOwnTerm,
    ReadReusesOldRound,
    ReadAnswerOfEarlierStart,
    FollowerCommitsUnchecked,
    HeartbeatCommitsBeyondMatch,
    StaleAppendCutsLog,
    MatchByIndexOnly,
    LateCompletionCounts,
    ChangeWhileChangePending,
    LeaseKeptThroughTransfer,
    LeaseFromReceipt,
    LeaseOutlivesPromise,
    LeaseIgnoresDrift,
    LeaseByWallClock,
    LeaseCountsWhoDoesNotPromise,
    PromiseForgottenAtStart,
    PromiseEndsWithTerm,
    StandsDespitePromise,
    FollowerAloneConfirmsRead,
    ForwardedProposalOutlivesTerm,
    RebuildingMemberVotes,
    RebuildingMemberAcknowledges,
    RebuildingMemberConfirmsReads,
    RebuiltBeforeCommit,
    RecallSparesOneMember,
    RecallForgetsFloor,
    RecallIgnoresRoster,
}
