using Hive.Admission;
using Hive.Api.Storage;
using Hive.Objects;

namespace Hive.Api.Webhooks;

/// <summary>
/// Shows what controllers write to webhooks and policies, as if a user had written it.
/// </summary>
public sealed class ControllerReviews(ObjectStorage storage, WebhookAdmission admission)
{
    /// <summary>All writes are shown at the same time.</summary>
    /// <returns>For each write, the object as webhooks left it, and the error if it was refused.</returns>
    public async ValueTask<(IReadOnlyList<HiveObject> Objects, IReadOnlyList<Status?> Refusals)> ReviewAsync(
        IReadOnlyList<ControllerWrite> writes, CancellationToken cancellation)
    {
        var cluster = new SnapshotReader(storage, storage.Local);
        IReadOnlyList<AdmissionCall>[] calls = [.. writes.Select(write => ControllerWrites.CallsFor(write, cluster))];
        Status?[] refusals = await Task.WhenAll(calls.Select(ofWrite => AdmitAsync(ofWrite, cancellation)));
        return ([.. writes.Zip(calls, ControllerWrites.ResultOf)], refusals);
    }

    private async Task<Status?> AdmitAsync(IReadOnlyList<AdmissionCall> calls, CancellationToken cancellation)
    {
        foreach (AdmissionCall call in calls)
        {
            Status? refused = await (call.IsCreate ? admission.AdmitAsync(call, cancellation) : admission.CheckAsync(call, cancellation));
            if (refused is not null) return refused;
        }
        return null;
    }
}
