using System.Collections.Immutable;
using Hive.Primitives;
using Hive.Queen.Storage;
using Hive.Raft;

namespace Hive.Queen.Shell;

/// <summary>Logs the peers that consensus refuses, and ends a member that the cluster has dismissed. Runs on the loop's thread.</summary>
internal sealed class HistoryLog(RaftNode raft, QueenOptions options)
{
    private ImmutableArray<RefusedPeer> _logged = [];
    private bool _hasEnded;

    /// <summary>Ends when a dismissal is on the disk. A stop waits for it, so that nothing writes to the folder afterwards.</summary>
    public Task Storing { get; private set; } = Task.CompletedTask;

    public void Look()
    {
        if (raft.Dismissal is { } dismissal) End(dismissal);
        if (raft.RefusedPeers == _logged) return;
        foreach (RefusedPeer peer in raft.RefusedPeers.ExceptBy(_logged.Select(logged => logged.Id), refused => refused.Id))
        {
            options.Log(QueenLogLevel.Warning, HistoryText.Describe(peer, MemberAttributes.Describe(raft.Membership), options));
        }
        _logged = raft.RefusedPeers;
    }

    /// <summary>Stores the dismissal and tells the host, on another thread because the loop never waits for the disk.</summary>
    private void End(Dismissal dismissal)
    {
        if (_hasEnded) return;
        _hasEnded = true;
        var stored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Storing = stored.Task;
        ThreadPool.QueueUserWorkItem(_ =>
        {
            Store(dismissal);
            stored.SetResult();
            options.Removed(new QueenDismissedException(dismissal, options));
        });
    }

    private void Store(Dismissal dismissal)
    {
        try
        {
            if (DismissalFile.Write(options.Disk, dismissal) != DiskStatus.Ok) throw new IOException("the disk is full");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            options.Log(QueenLogLevel.Error, $"this member cannot store that it has left ({error.Message}): disable its service");
        }
    }
}
