using System.Buffers;
using Hive.Queen.Core;
using Hive.Store;

namespace Hive.Queen;

/// <summary>
/// Computes how far the revision must be raised if the state may lack revisions that clients have
/// already seen: after a restore from a backup, or if only a minority was left. No client may see
/// the same revision twice with different content.
/// </summary>
public static class RevisionAdvance
{
    /// <summary>
    /// The revision is raised by the first number, plus the second one for every second
    /// since the state's last entry. No cluster writes that fast, so the result is above every
    /// revision that was handed out.
    /// </summary>
    public const long AtLeast = 1_000_000_000, EachSecond = 1_000_000;

    /// <summary>Returns a revision above all that can have been handed out.</summary>
    /// <param name="last">When the state's last entry was made.</param>
    public static Revision Past(Revision revision, WallTime last, WallTime now)
    {
        long seconds = Math.Max(0, (now.Ticks - last.Ticks) / TimeSpan.TicksPerSecond);
        long advance = AtLeast + (Math.Min(seconds, StoreLimits.HighestAdvance / EachSecond) * EachSecond);
        return new Revision(Math.Min(revision.Value + advance, StoreLimits.HighestAdvance));
    }

    /// <summary>Payload of a log entry that raises the revision.</summary>
    internal static byte[] Encode(MemberId self, Revision to)
    {
        var payload = new ArrayBufferWriter<byte>();
        new ProposalHeader(self, Incarnation: 0, Number: 0).Write(payload);
        CommandCodec.Encode(new AdvanceRevisionCommand(to), payload);
        return payload.WrittenSpan.ToArray();
    }
}
