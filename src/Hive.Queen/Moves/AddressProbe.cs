using Hive.Raft;

namespace Hive.Queen.Moves;

/// <summary>
/// A question to the machine at one address, and its answer. It travels as a forwarded read, because
/// every release answers one. An earlier release refuses the read unless it leads, so a refusal
/// stands for "no objection".
/// </summary>
/// <param name="Plan">The <see cref="RelocationPlan.Digest"/> that needs consent, or <see cref="NoPlan"/>.</param>
internal readonly record struct AddressProbe(ulong Plan, bool IsAnswer = false, bool Consents = false)
{
    public const ulong NoPlan = 0;

    /// <summary>Marks a read as a probe. Real incarnations are random.</summary>
    private const ulong Incarnation = ulong.MaxValue;

    /// <summary>Returns null for any other message.</summary>
    public static AddressProbe? Read(RaftMessage message) => message switch
    {
        ReadIndexRequest { Context: { Incarnation: Incarnation } context } => new AddressProbe(context.Number),
        ReadIndexResponse { Context: { Incarnation: Incarnation } context } answer =>
            new AddressProbe(context.Number, IsAnswer: true, Consents: answer.Refused),
        _ => null,
    };

    public void Send(RaftNode raft, MemberId to, string address)
    {
        var context = new ReadContext(Incarnation, Plan);
        RaftMessage message = IsAnswer
            ? new ReadIndexResponse(raft.Self, to, context, LogIndex.Zero, Refused: Consents)
            : new ReadIndexRequest(raft.Self, to, context);
        raft.SendTo(address, message);
    }
}
