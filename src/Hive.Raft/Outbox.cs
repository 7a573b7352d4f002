using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// Messages for the next Ready. Only this class decides whether a message must wait for the disk.
/// </summary>
internal sealed class Outbox(Router router)
{
    private readonly List<RaftMessage> _now = [];
    private readonly List<RaftMessage> _afterPersist = [];
    private readonly List<ReadState> _reads = [];
    private readonly List<ulong> _refused = [];

    /// <summary>True if the member started without files, so that it may found the cluster.</summary>
    public bool MayFound { get; set; }

    public bool IsEmpty => _now.Count == 0 && _afterPersist.Count == 0 && _reads.Count == 0 && _refused.Count == 0;

    public bool HasAfterPersist => _afterPersist.Count > 0;

    /// <summary>
    /// Votes and acknowledgements promise durable state, so they wait for the disk. Requests for
    /// votes wait, too: they state a term and the end of the log. If this member crashed and
    /// restarted with a shorter log, it must not count votes given to the longer one.
    /// Pre-votes for the first term wait until the founding is durable. Otherwise a power cut could
    /// leave one member with a term, and a majority that must not found the cluster any more.
    /// </summary>
    public void Send(RaftMessage message)
    {
        bool waits = message is AppendResponse or VoteRequest or VoteResponse
            || (MayFound && message is PreVoteRequest { Term.Value: 1 } or PreVoteResponse { Granted: true, Term.Value: 1 });
        router.Route(message, waits ? _afterPersist : _now);
    }

    public void Answer(ReadState read) => _reads.Add(read);

    public void RefuseProposal(ulong tag) => _refused.Add(tag);

    public ImmutableArray<RaftMessage> TakeNow() => Take(_now);

    public ImmutableArray<RaftMessage> TakeAfterPersist() => Take(_afterPersist);

    public ImmutableArray<ReadState> TakeReads() => Take(_reads);

    public ImmutableArray<ulong> TakeRefused() => Take(_refused);

    private static ImmutableArray<T> Take<T>(List<T> list)
    {
        if (list.Count == 0) return [];
        ImmutableArray<T> taken = [.. list];
        list.Clear();
        return taken;
    }
}
