using System.Collections.Immutable;
using Hive.Platform.Loops;
using Hive.Queen.Peers;
using Hive.Raft;

namespace Hive.Queen.Shell;

/// <summary>
/// Publishes a member's own name, its addresses and the entries that it can apply, if they differ
/// from those in the membership.
/// </summary>
internal static class Publication
{
    /// <summary>Tries until the membership contains the current values, and again if a copy was the member in between.</summary>
    public static async Task RunAsync(QueenServer queen, QueenOptions options, LoopRun run)
    {
        if (options.Name.Length == 0) return;
        while (true)
        {
            while (!await TryAsync(queen, options, run.Cancellation)) await run.PauseAsync(options.Limits.PublicationRetry);
            if (options.ClientUrls.IsDefault) return;
            await run.PauseAsync(options.Limits.PublicationCheck);
        }
    }

    private static async Task<bool> TryAsync(QueenServer queen, QueenOptions options, CancellationToken stopping)
    {
        if (Own(queen.Status, options) is not { } before) return false;
        if (IsSaid(before, Wanted(before, options))) return true;
        // Catch up first. Otherwise an old view would undo a change of this member's peer address that was made while it was away.
        if ((await queen.ReadAsync(stopping)).Code != QueenCode.Ok || Own(queen.Status, options) is not { } known) return false;
        MemberAttributes wanted = Wanted(known, options);
        if (options.HeldLevel(queen.Store.Snapshot()) is { } held)
        {
            wanted = wanted with { Entries = Math.Min(wanted.Entries, Math.Max(known.Entries, (byte)held)) };
        }
        bool isFinal = wanted.Entries == MemberAttributes.NewestEntries;
        if (IsSaid(known, wanted)) return isFinal;
        var (code, outcome) = await queen.ChangeMembershipAsync(
            MembershipChange.Of(new SetAttributes(options.Self, wanted.Encode())), stopping);
        return isFinal && code == QueenCode.Ok && outcome == MembershipOutcome.Ok;
    }

    /// <summary>Null while the member cannot publish.</summary>
    private static QueenMember? Own(QueenStatus status, QueenOptions options) =>
        status.Leader.IsNone || status.IsRebuilding ? null : status.Members.FirstOrDefault(m => m.Id == options.Self);

    private static MemberAttributes Wanted(QueenMember known, QueenOptions options)
    {
        ImmutableArray<string> clients = options.ClientUrls.IsDefault ? known.ClientUrls : options.ClientUrls;
        ImmutableArray<string> peers = options.PeerUrls.IsDefaultOrEmpty ? known.PeerUrls : options.PeerUrls;
        // A peer address may have been set on purpose, for instance behind NAT. It is only replaced if the machine has another address.
        // This moves the only voter, and a member whose leader is of an older version. Otherwise the leader has already done it.
        if (HasMoved(known.ClientUrls, clients) && options.PeerAddresses?.GetValueOrDefault(options.Self) is { } own)
        {
            peers = ["https://" + own];
        }
        return new MemberAttributes(options.Name, peers, clients)
        {
            Entries = MemberAttributes.NewestEntries,
            Quota = options.Quota,
        };
    }

    private static bool HasMoved(ImmutableArray<string> before, ImmutableArray<string> now) =>
        before is [var old, ..] && now is [var current, ..]
        && PeerTransport.TryParse(old, out string oldHost, out _) && PeerTransport.TryParse(current, out string host, out _)
        && host != oldHost;

    private static bool IsSaid(QueenMember known, MemberAttributes wanted) =>
        known.Name == wanted.Name && known.Entries == wanted.Entries && known.Quota == wanted.Quota
            && known.PeerUrls.SequenceEqual(wanted.PeerUrls, StringComparer.Ordinal)
        && known.ClientUrls.SequenceEqual(wanted.ClientUrls, StringComparer.Ordinal);
}
