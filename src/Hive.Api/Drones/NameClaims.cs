using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Api.Drones;

internal enum ClaimVerdict
{
    /// <summary>The machine gets a session, or keeps the one that it has.</summary>
    Granted,

    /// <summary>The machine may be the node's own after a reboot or a move. It is if the other one stays silent.</summary>
    Waits,

    /// <summary>Another machine has the name.</summary>
    Refused,
}

/// <summary>Decides which machine has the name of a node. A machine is known by boot id, address and hardware. Pure.</summary>
internal static class NameClaims
{
    private const int MostClaims = 16;

    /// <param name="live">The node's session. Null if it has none.</param>
    /// <param name="hasVolumes">Tells whether the node has local volumes, which a copy has in an older state.</param>
    public static ClaimVerdict Judge(Node node, SessionRecord? live, SessionRequest claim, Time now, Func<bool> hasVolumes)
    {
        if (IsPassedOver(node, claim.Address)) return ClaimVerdict.Refused;
        if (live is not null && IsOwner(live, claim)) return ClaimVerdict.Granted;

        bool isChosen = NodeDispute.ChoiceOf(node) is not null && claim.Address != live?.Address;
        if (isChosen) return live is null ? ClaimVerdict.Granted : ClaimVerdict.Waits;

        bool knowsHolder = NodeDispute.HolderOf(node) is not null;
        if (knowsHolder && claim.WasRefused)
        {
            bool mayReturn = live is null && MayTakeNameBack(node, claim, now) && !hasVolumes();
            return mayReturn ? ClaimVerdict.Granted : ClaimVerdict.Refused;
        }

        // A restored cluster, or a Node that was deleted, has forgotten the holder.
        bool mayBeCopy = claim.WasRefused || claim.IsOnOtherHardware == true;
        if (!knowsHolder && mayBeCopy && hasVolumes()) return ClaimVerdict.Refused;

        return live is null ? JudgeWithoutSession(node, claim, now, hasVolumes) : JudgeBesideSession(live, claim);
    }

    /// <summary>True if an administrator has chosen a machine with another address.</summary>
    public static bool IsPassedOver(Node node, string? address) =>
        address is not null && NodeDispute.ChoiceOf(node) is { } chosen && chosen != address;

    /// <summary>Adds a waiting machine to the session. Returns null if there is nothing to add.</summary>
    public static SessionRecord? WithClaim(SessionRecord live, SessionRequest claim)
    {
        IReadOnlyList<string> claims = live.Claims ?? [];
        if (claim.Address is null || claims.Count >= MostClaims || claims.Contains(NameOf(claim))) return null;
        return live with { Claims = [.. claims, NameOf(claim)] };
    }

    /// <summary>The condition that names both machines.</summary>
    public static NodeCondition Dispute(Node node, SessionRecord? live, SessionRequest refused, Time now) => new()
    {
        Type = NodeDispute.Type,
        Status = ConditionStatus.True,
        Reason = "TwoMachines",
        Message = NodeDispute.Describe(
            node.Name, NodeDispute.ChoiceOf(node) ?? live?.Address ?? NodeDispute.HolderOf(node), refused.Address),
        LastHeartbeatTime = now,
    };

    /// <summary>True if a waiting machine differs from that of the session only by its boot. It need not hold back its pods.</summary>
    public static bool IsReboot(SessionRecord live, SessionRequest claim) => HasSameHardware(live, claim) && live.Address == claim.Address;

    /// <summary>True if a refused machine once had the name, and the present holder has gone silent.</summary>
    private static bool MayTakeNameBack(Node node, SessionRequest claim, Time now)
    {
        bool hadName = claim.IsOnOtherHardware == false && claim.Address != NodeDispute.HolderOf(node);
        return hadName && !IsRestarting(node, now) && IsLongSilent(node, now);
    }

    /// <summary>The claim waits for the end of the session, unless both machines were seen alive at once.</summary>
    private static ClaimVerdict JudgeBesideSession(SessionRecord live, SessionRequest claim)
    {
        IEnumerable<string> outlived = (live.Claims ?? []).Take(live.Outlived ?? 0);
        return outlived.Contains(NameOf(claim)) ? ClaimVerdict.Refused : ClaimVerdict.Waits;
    }

    private static ClaimVerdict JudgeWithoutSession(Node node, SessionRequest claim, Time now, Func<bool> hasVolumes)
    {
        // The node's machine may have rebooted, or have a new address. With both, it may be a copy.
        if (!IsOtherMachine(node, claim)) return ClaimVerdict.Granted;
        if (NodeDispute.Of(node) is not null) return ClaimVerdict.Refused;
        // A folder of an earlier release does not know its hardware.
        bool mayBeOtherHardware = claim.IsOnOtherHardware ?? claim.Hardware is not null;
        if (mayBeOtherHardware && hasVolumes()) return ClaimVerdict.Refused;
        return IsRestarting(node, now) ? ClaimVerdict.Waits : ClaimVerdict.Granted;
    }

    /// <summary>True during an announced absence. An end far ahead comes from a wrong clock.</summary>
    private static bool IsRestarting(Node node, Time now)
    {
        if (NodeAbsence.HonouredUntil(node) is not { } end) return false;
        return now < end && end < now.AddSeconds(2 * NodeAbsence.Seconds);
    }

    /// <summary>True if the claim has neither the address nor the boot of the machine that the Node shows.</summary>
    public static bool IsOtherMachine(Node node, SessionRequest claim)
    {
        if (NodeDispute.HolderOf(node) is not { } holder || claim.Address is null || claim.Address == holder) return false;
        return !claim.BootId!.StartsWith(node.Status.NodeInfo.BootID + "/", StringComparison.Ordinal);
    }

    private static bool IsOwner(SessionRecord session, SessionRequest claim)
    {
        bool hasOtherAddress = session.Address is not null && claim.Address is not null && session.Address != claim.Address;
        return session.BootId == claim.BootId && (!hasOtherAddress || HasSameHardware(session, claim));
    }

    private static bool HasSameHardware(SessionRecord session, SessionRequest claim) =>
        claim.Hardware is not null && claim.Hardware == session.Hardware;

    private static bool IsLongSilent(Node node, Time now) =>
        node.Status.Conditions.Find(NodeConditionType.Ready) is { Status: ConditionStatus.Unknown, LastTransitionTime: { } since }
        && now > since.AddSeconds(NodeDispute.LapseSeconds);

    private static string NameOf(SessionRequest claim) => $"{claim.Address} {claim.BootId}";
}
