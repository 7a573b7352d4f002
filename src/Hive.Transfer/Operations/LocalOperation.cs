using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Transfer.Operations;

/// <summary>Runs a workflow in this process, without a stored record. After an interruption, only a repeated command goes on.</summary>
/// <param name="show">Gets each state.</param>
internal sealed class LocalOperation(Action<OperationView> show) : IOperationJournal
{
    private readonly long _began = TimeProvider.System.GetTimestamp();

    public TimeSpan Now => TimeProvider.System.GetElapsedTime(_began);

    /// <summary>Evaluates a function of facts once.</summary>
    /// <exception cref="VolumeFailure">A question was refused, or a check has failed.</exception>
    public static async Task<T> AskAsync<T>(KubernetesClient client, Func<Facts, T> decide, CancellationToken cancellation)
    {
        using var site = new ApiSite(client);
        var facts = new Facts { Now = Time.From(TimeProvider.System.GetUtcNow()) };
        try
        {
            return await OperationRunner.AskAsync(site, facts, decide, cancellation);
        }
        catch (OperationRefusal refusal) when (refusal is not VolumeFailure)
        {
            throw new VolumeFailure(refusal.Message) { Code = refusal.Code };
        }
    }

    /// <summary>Returns the last state. That is <see cref="OperationState.Hindered"/> if an obstacle has lasted too long.</summary>
    public async Task<OperationView> RunAsync(OperationRequest request, IOperationSite site, CancellationToken cancellation)
    {
        var first = new OperationRecord(request.Workflow, Now) { IsCancelling = request.Cancels };
        var runner = new OperationRunner(first, site, this, TimeProvider.System)
        {
            Patience = request.Workflow.OutlastsObstacles() ? TimeSpan.MaxValue : OperationLimits.CommandPatience,
        };
        return ViewOf(await runner.RunAsync(cancellation));
    }

    public Task<bool> TrySaveAsync(OperationRecord record)
    {
        show(ViewOf(record));
        return Task.FromResult(true);
    }

    private OperationView ViewOf(OperationRecord record) => OperationView.Of(id: "", creator: "", record, Now);
}
