using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>
/// Stores the mark of the <see cref="HistoryWitness"/>, and reports a fork to the queens. It runs beside
/// the drone's loop and its calls, so neither waits for this disk write.
/// </summary>
internal sealed class HistoryKeeper(DroneLoop loop, IQueenLink link, DroneOptions options)
{
    /// <summary>How long the stored mark may lag while the node gets no new pod.</summary>
    public static readonly TimeSpan StoreEvery = TimeSpan.FromMinutes(1);

    private readonly HistoryWitness _witness = options.History;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        long storedAt = options.Clock.GetTimestamp();
        while (true)
        {
            await Task.Delay(DroneLimits.LookEvery, options.Clock, cancellation);
            if (_witness.Fork is { } fork) await ReportAsync(fork, cancellation);
            if (!LacksEvidence() && options.Clock.GetElapsedTime(storedAt) < StoreEvery) continue;
            _witness.Store();
            storedAt = options.Clock.GetTimestamp();
        }
    }

    /// <summary>True if the stored mark is of another branch, or older than a pod in the journal.</summary>
    private bool LacksEvidence()
    {
        (HistoryMark mark, HistoryMark stored) = (_witness.Mark, _witness.Stored);
        bool isSameBranch = mark.Epoch == stored.Epoch && mark.Branch == stored.Branch;
        return !isSameBranch || stored.Revision < loop.Machine.Journal.Highest.Value;
    }

    /// <summary>The queens serve no list until this has succeeded, so the report has all pods of the lost history.</summary>
    private async Task ReportAsync(HistoryMark fork, CancellationToken cancellation)
    {
        using IDisposable pending = loop.Pending.Begin("the report that the cluster went back");
        HeldPod[] pods =
        [
            .. from view in loop.View
               where view is { Desired: { IsStatic: false, Deleting: false }, Memory.Record.Terminal: null }
               select new HeldPod(view.Desired!.Namespace, view.Desired.Name, view.Uid.Value),
        ];
        LinkAnswer<HistoryMark> answer = await link.ReportForkAsync(options.NodeName, new ForkReport(fork.ToString(), pods), cancellation);
        if (!answer.Ok)
        {
            options.Log.ForkNotReported(answer.Problem);
            return;
        }
        options.Log.ClusterWentBack(fork.Revision);
        _witness.Follow(fork, answer.Value);
    }
}
