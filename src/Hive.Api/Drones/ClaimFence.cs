using System.Collections.Concurrent;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>Gives <see cref="FenceRule"/> the facts and the time when another machine asks for a node. Thread-safe.</summary>
internal sealed class ClaimFence
{
    /// <summary>For each node, the time stamp of its silence, and when a claim first met that stamp at this queen.</summary>
    private readonly ConcurrentDictionary<string, (Time Since, LogTime SeenAt)> _silent = new(StringComparer.Ordinal);

    /// <summary>True if the machine that had the node before the claim runs no fenced pods. The node must have no session.</summary>
    public bool IsClear(Node node, SessionRequest claim, StoreSnapshot at, Stamp now)
    {
        if (!NameClaims.IsOtherMachine(node, claim)) return true;
        // An administrator who chooses this machine knows that the other one is off.
        var facts = new FenceFacts(node, HasSession: false) { IsDeclaredOff = NodeDispute.ChoiceOf(node) == claim.Address };
        return FenceRule.AreFencedPodsDead(facts, (since, seconds) => HasPassed(node.Name, since, seconds, at, now));
    }

    /// <summary>The node has got a session.</summary>
    public void Forget(string node) => _silent.TryRemove(node, out _);

    /// <summary>The wall clock may have jumped, so the log's time must agree with it. The wait of this queen is enough by itself.</summary>
    private bool HasPassed(string node, Time since, long seconds, StoreSnapshot at, Stamp now)
    {
        var first = (Since: since, SeenAt: now.Log);
        (_, LogTime seenAt) = _silent.AddOrUpdate(node, first, (_, known) => known.Since == since ? known : first);
        double watched = (now.Log - seenAt).TotalSeconds;
        if (watched > seconds) return true;

        long byStamp = new DateTimeOffset(now.Wall.Ticks, TimeSpan.Zero).ToUnixTimeSeconds() - since.UnixSeconds;
        double byLog = (now.Log - FindLogTime(since, at)).TotalSeconds;
        bool haveBothClocksPassed = byStamp > seconds && byLog > seconds;
        bool hasWaitedForKill = watched > FenceRule.KillBudgetSeconds;
        return haveBothClocksPassed && hasWaitedForKill;
    }

    /// <summary>Returns the log time of the first kept write since a time stamp, or that of the state if there is none.</summary>
    private static LogTime FindLogTime(Time stamp, StoreSnapshot at)
    {
        bool isKept = at.RevisionAt(new WallTime(stamp.ToDateTimeOffset().UtcTicks), out Revision before) == StoreError.None;
        Revision first = isKept ? before.Next : at.OldestKept;
        return (at.StampOf(first) ?? at.Stamp).Log;
    }
}
