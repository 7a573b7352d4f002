using Hive.Client.Kubernetes;
using Hive.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Transfer.Operations;

/// <summary>
/// Copies a folder to another node, and verifies the copy. The target's drone fetches the files itself. They pass
/// through this process only if one of the drones has an earlier release, or cannot reach the other.
/// </summary>
internal sealed class FolderCopy(KubernetesClient client, Step.CopyFolder step, IReporter reporter, CancellationToken cancellation)
{
    private const int MethodNotAllowed = 405;
    private const int Refused = 422;
    private const int Unreachable = 502;

    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(1);

    private readonly NodeFolder _original = new(client, step.From, step.Folder);
    private readonly NodeFolder _copy = new(client, step.To, step.Folder);

    public async Task RunAsync()
    {
        // A missing target is found before all files are read.
        bool isEmpty = (await _copy.DescribeAsync(cancellation)).IsEmpty;
        if (isEmpty && step.Yields) await DemandIdleAsync();

        reporter.Say($"reading the files on {step.From}");
        string digest = await _original.DigestAsync(cancellation);
        bool isFilled = isEmpty && await TryFillAsync(digest);
        if (!isFilled && await _copy.DigestAsync(cancellation) != digest) throw ClaimMove.InTheWay(step.Folder, step.To);
    }

    private async Task DemandIdleAsync()
    {
        string doubt = $"{step.To} does not tell whether another command still copies; repeat that command";
        FillState fill = await _copy.FindFillAsync(cancellation) ?? throw new OperationRefusal(doubt) { Code = OperationRefusal.NeedsUser };
        if (fill.IsFilling) throw new OperationRefusal($"another command fills {step.Folder}") { Code = OperationRefusal.Locked };
    }

    /// <summary>Returns false if another command has filled the folder first.</summary>
    private async Task<bool> TryFillAsync(string digest)
    {
        reporter.Say($"copying them to {step.To}");
        using IProgressLine progress = reporter.Progress("copied");
        void Tell(long bytes) => progress.Tell(bytes, Math.Max(0, step.Bytes - bytes));
        try
        {
            if (await TryPullAsync(digest, Tell)) return true;
            await _original.ReadAsync(archive => _copy.FillAsync(archive, digest, Tell, cancellation), cancellation);
            return true;
        }
        catch (VolumeFailure failure) when (failure.Code == Refused)
        {
            if ((await _copy.DescribeAsync(cancellation)).IsEmpty) throw;
            return false;
        }
    }

    /// <summary>Returns false if the drones cannot do this.</summary>
    private async Task<bool> TryPullAsync(string digest, Action<long> tell)
    {
        Task pull = _copy.PullAsync(step.From, digest, step.Yields, cancellation);
        try
        {
            while (await Task.WhenAny(pull, Task.Delay(ProgressPeriod, CancellationToken.None)) != pull)
            {
                if (await _copy.FindFillAsync(cancellation) is { PulledBytes: { } bytes }) tell(bytes);
            }
            await pull;
            return true;
        }
        catch (VolumeFailure failure) when (!step.Yields && failure.Code is (OperationRefusal.NotFound or MethodNotAllowed or Unreachable))
        {
            return false;
        }
    }
}
