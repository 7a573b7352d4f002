using System.Collections.Immutable;
using Hive.Queen.Moves;
using Hive.Raft;

namespace Hive.Queen.Shell;

/// <summary>Logs each move, copy and wait for a move once. It runs on the loop's thread.</summary>
internal sealed class MoveLog(QueenOptions options, Raft.Membership first)
{
    private Raft.Membership _membership = first;
    private MoveReport _report = MoveReport.None;
    private ImmutableArray<string> _lines = [];

    public void Look(Raft.Membership membership, MoveReport report)
    {
        if (!ReferenceEquals(membership, _membership)) LogMoves(membership);
        if (ReferenceEquals(report, _report)) return;
        ImmutableArray<string> lines = MoveText.Describe(report, MemberAttributes.Describe(membership));
        foreach (string line in lines.Except(_lines)) options.Log(QueenLogLevel.Warning, line);
        (_report, _lines) = (report, lines);
    }

    private void LogMoves(Raft.Membership membership)
    {
        foreach (Member member in membership.Members)
        {
            if (_membership.Find(member.Id) is not { } before) continue;
            (string? from, string? to) = (PeerAddressCodec.AddressOf(before), PeerAddressCodec.AddressOf(member));
            if (from != to) options.Log(QueenLogLevel.Information, $"member {member.Id} moves from {from} to {to}");
        }
        _membership = membership;
    }
}
