using Hive.Raft;

namespace Hive.Queen.Storage;

/// <summary>What an operator reads about a member that has lost data, or may have.</summary>
internal static class RebuildText
{
    private const string Recover =
        "stop the queen with the most data and run `hive recover` there (it tells how much a queen has before it changes anything), "
        + "or restore a backup with `hive snapshot restore`";

    /// <summary>The remedy for damaged entries that are not repaired.</summary>
    public const string WithoutCopy = $"If no other queen has them, {Recover}";

    /// <summary>Why a member without peers cannot start.</summary>
    public static string Refusal(in StartFacts facts, QueenOptions options) =>
        $"{Cause(facts)}, and it is the only queen. " + (facts.HasBase && !facts.IsEmpty
            ? "`hive recover` continues with what is left, and `hive snapshot restore` with a backup"
            : "Restore a backup with `hive snapshot restore`. "
                + $"To begin an empty cluster instead, delete its folder and {options.MarkPath}");

    /// <summary>Why a member cannot start with files that are not its own, or that the disk does not deliver.</summary>
    public static string Unusable(string problem) =>
        $"{problem.TrimEnd('.')}. Put the right files there, or correct their owner. "
        + "If they are lost, start the queen with an empty folder: it then rebuilds itself from the other queens";

    public static string Contradicted(EntryId entry) =>
        $"the leader lacks entry {entry.Index} of term {entry.Term}, which was committed. Another queen may have been restored to an "
        + $"earlier time. This member stops. At its next start it keeps its files in {DivergedFiles.Directory}/, and rebuilds itself";

    public static void Start(in StartFacts facts, StartDecision decision, QueenOptions options)
    {
        if (decision.Memory == MemberMemory.Blank)
        {
            options.Log(QueenLogLevel.Information, "this member has no data yet: it asks the other members whether the cluster is new");
            return;
        }
        string folder = facts.IsCondemned ? DivergedFiles.Directory : SetAside.Directory;
        string moved = decision.Action == StartAction.Discard
            ? $"; its files are now in {folder}/, and may have writes that no other queen has"
            : "";
        options.Log(decision.Memory == MemberMemory.Lost ? QueenLogLevel.Error : QueenLogLevel.Warning,
            $"{Cause(facts)}{moved}. It rebuilds itself from the other members, and counts in no majority until then");
    }

    /// <param name="wasReplaced">True if the member keeps the files of a history that other members have replaced.</param>
    public static string Progress(RebuildProgress progress, bool hasLeader, QueenOptions options, bool wasReplaced)
    {
        string done = progress.Needs > LogIndex.Zero
            ? $"it has {progress.Has} of {progress.Needs} log entries"
            : "it has copied nothing yet";
        if (hasLeader && progress.Has < progress.Needs) return $"rebuilding: {done}";
        if (!hasLeader && progress.WasAlone && wasReplaced)
        {
            string recover = options.RunsAsEtcd ? "start one of them once with --force-new-cluster" : "run `hive recover` on one of them";
            return "rebuilding: this queen went back to a time when it was the only one, and waits for the queens that joined later. "
                + $"Start them. If a majority is gone for good, {recover}, and then let this machine join again";
        }
        if (!hasLeader && progress.WasAlone)
        {
            return "rebuilding: this was the only queen, and it has lost data. Restore a backup with `hive snapshot restore`, "
                + $"or go on with what is left by `hive recover`. {Empty(options)}";
        }
        if (!hasLeader && progress is { Memory: MemberMemory.Blank, Known.IsEmpty: true })
        {
            return "rebuilding: this queen was added to a cluster, and waits for its leader. "
                + "To found a new cluster instead, remove the `id` of each queen from the cluster file";
        }
        if (!progress.IsMember && !hasLeader) return "rebuilding: the other queens do not list this one; add it with `hive member add`";
        if (!progress.Silent.IsEmpty)
        {
            string silent = string.Join(", ", progress.Silent.Select(id => NameOf(id, progress)));
            if (progress.SeemsNew && !hasLeader) return $"this queen has no data yet, and waits for {silent} to start";
            return $"rebuilding: {done}, and waits for {silent}. If a majority is gone for good, {RecoveryOf(options)}"
                + (progress.IsOnlyRemembered ? $". To begin an empty cluster instead, delete {Rosters(options.MarkPath)}" : "");
        }
        if (!progress.IsMajorityLost) return $"rebuilding: {done}, and waits for {(hasLeader ? "the leader" : "another queen to lead")}";
        return $"rebuilding: no majority of the known queens has the cluster's data. Start the other queens. "
            + $"If there are none, {RecoveryOf(options)}. {Empty(options)}";
    }

    private static string RecoveryOf(QueenOptions options) => options.RunsAsEtcd
        ? "start the member with the most data once with --force-new-cluster, or restore a backup with `hive snapshot restore`"
        : Recover;

    private static string Empty(QueenOptions options) =>
        $"To begin an empty cluster instead, move away on every queen its folder, its mark ({options.MarkPath}) and {Rosters("it")}";

    private static string Rosters(string mark) => $"the files *{Roster.Extension} beside {mark}";

    private static string NameOf(MemberId id, RebuildProgress progress) =>
        progress.Known.Where(member => member.Id == id).Select(member => MemberAttributes.Decode(member.Attributes).Name)
            .FirstOrDefault(name => name.Length > 0) ?? $"member {id}";

    private static string Cause(in StartFacts facts) => facts switch
    {
        { IsCondemned: true } => "the state of this member must not be used again",
        { IsEmpty: true } => "this member has run before, but its data folder is empty",
        { HasBase: false } => "no complete snapshot of this member reaches the start of its log",
        { IsEndLost: true } => "this member has lost the end of its log",
        { Marked: null } => "the mark of this member is missing or damaged, so its log may be incomplete",
        _ => "this member has not yet got back what it lost",
    };
}
