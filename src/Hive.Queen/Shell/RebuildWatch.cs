using Hive.Queen.Storage;
using Hive.Raft;

namespace Hive.Queen.Shell;

/// <summary>Follows a member's rebuild on the loop's thread, until the copied entries are applied, and logs its progress.</summary>
internal sealed class RebuildWatch(RaftNode raft, QueenOptions options)
{
    private LogIndex? _endsAt;
    private TimeSpan _nextLook;
    private TimeSpan _nextLine = options.Limits.RebuildReport;
    private string _lastLine = "";

    /// <summary>Null if the member's state may be served.</summary>
    public RebuildProgress? Progress { get; private set; } = raft.RebuildProgress;

    /// <summary>Returns true if the members that must be reached may have changed.</summary>
    public bool Look(TimeSpan now)
    {
        if (Progress is not { } last) return false;
        if (!raft.IsRebuilding)
        {
            Finish(last);
            return false;
        }
        if (now < _nextLook) return false;
        _nextLook = now + options.Limits.Tick * options.Limits.HeartbeatTicks;
        Progress = raft.RebuildProgress;
        if (now >= _nextLine) Tell(now);
        return true;
    }

    private void Finish(RebuildProgress last)
    {
        _endsAt ??= raft.CommitIndex;
        Progress = raft.AppliedIndex < _endsAt ? last with { Has = raft.AppliedIndex, Needs = _endsAt.Value, Silent = [] } : null;
        if (Progress is not null) return;
        options.Log(QueenLogLevel.Information, raft.LastIndex == LogIndex.Zero
            ? $"member {options.Self} takes part in a new cluster"
            : $"member {options.Self} has rebuilt its log up to entry {raft.LastIndex}, and counts as a full member");
    }

    private void Tell(TimeSpan now)
    {
        _nextLine = now + options.Limits.RebuildReport;
        bool wasReplaced = Progress!.WasAlone && DivergedFiles.Describe(options.Disk) is not null;
        string line = RebuildText.Progress(Progress, !raft.Leader.IsNone, options, wasReplaced);
        if (line != _lastLine) options.Log(QueenLogLevel.Warning, line);
        _lastLine = line;
    }
}
