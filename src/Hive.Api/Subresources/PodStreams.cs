using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Tunnels;
using Hive.Api.Webhooks;

namespace Hive.Api.Subresources;

/// <summary>
/// Exec, attach and port-forward: forwards the streams between the client and the pod's drone.
/// </summary>
public sealed class PodStreams(PodLocator pods, RequestReviews reviews, DroneTunnel tunnel)
{
    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (await reviews.ConnectAsync(call) is { } denied) return denied;
        if (!(await pods.FindAsync(call)).TryGet(out LocatedPod? located, out StatusError? error)) return error;
        string path = $"/{call.Subresource}/{Uri.EscapeDataString(call.Namespace)}/{Uri.EscapeDataString(call.Name)}";
        if (call.Subresource == "portforward") return await tunnel.RunAsync(call, located.Drone, path);
        return await tunnel.RunAsync(call, located.Drone, $"{path}/{Uri.EscapeDataString(located.Container)}");
    }
}
