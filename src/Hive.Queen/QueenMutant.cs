namespace Hive.Queen;

/// <summary>
/// Known bugs, for tests only. The simulation must detect each of them when it is switched on.
/// <see cref="QueenLimits.Mutant"/> cannot be set outside the tests.
/// </summary>
internal enum QueenMutant : byte
{
    None = 0,

    /// <summary>Takes an empty folder for a new cluster.</summary>
    EmptyFolderFounds,

    /// <summary>Trusts a folder whose mark is missing.</summary>
    MissingMarkTrusted,

    /// <summary>Proposes everything but batches without asking whether all members can apply it.</summary>
    OnlyBatchesHaveLevels,

    /// <summary>A leader with a slow disk hands over without looking at the others.</summary>
    HandsOverWithoutComparing,

    /// <summary>A late member sends its clients away without looking at the others.</summary>
    ShedsWithoutComparing,

    /// <summary>Requests get no more time on slow disks.</summary>
    RequestTimeoutIgnoresDisks,

    /// <summary>The answer to a read no longer counts once the read has been repeated.</summary>
    LateReadAnswerDropped,

    /// <summary>Counts the leader's own pauses, and its time without a majority, against sessions.</summary>
    PausesCountAgainstSessions,

    /// <summary>Answers a renewal without confirming the leadership.</summary>
    DeposedLeaderRenewsSessions,

    /// <summary>Answers a renewal although the session's revocation is proposed.</summary>
    ExpiredSessionIsRenewed,

    /// <summary>Gives the sessions of the last leader half of their time.</summary>
    NewLeaderShortensSessions,

    /// <summary>Renews the leases of clients through the log.</summary>
    LeasesAreRenewedByLog,

    /// <summary>Gives the client sessions of the last leader half of their time.</summary>
    NewLeaderShortensLeases,

    /// <summary>Answers the renewal of a client session although its end is proposed.</summary>
    ExpiredLeaseIsRenewed,

    /// <summary>A move of most members waits for one that was added and has never run.</summary>
    UnstartedMemberMustConsent,

    /// <summary>Takes a member that answers for one that advances.</summary>
    StallGoesUnnoticed,
}
