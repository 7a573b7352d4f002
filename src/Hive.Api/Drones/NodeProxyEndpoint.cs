using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>
/// <c>GET /api/v1/nodes/NAME/proxy/...</c>: metrics of a drone, for a Prometheus that has a token of
/// a service account. It forwards read-only paths alone: a drone's other paths are for queens.
/// </summary>
internal sealed class NodeProxyEndpoint(
    ObjectStorage storage, StoreClient store, RequestReviews reviews, DroneDialer dialer, ApiLimits limits) : IEndpoint
{
    /// <summary>Many scrape configurations spell this port out. It stands for the drone's.</summary>
    private const string KubeletPort = "10250";

    private static readonly string[] Passed =
        ["metrics", "metrics/cadvisor", "metrics/resource", "metrics/probes", "stats/summary", "healthz", "pods"];

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        // With a namespace in the path, a role in that namespace would have allowed the request.
        if (request.Target is not { Group: "", Namespace: "", Resource: "nodes", Subresource: "proxy", Watch: false } target) return false;
        if (await RunAsync(request, target.Name, target.Rest.Trim('/')) is { } error) await request.RefuseAsync(error);
        return true;
    }

    private async ValueTask<StatusError?> RunAsync(ApiRequest request, string target, string path)
    {
        (string name, string port) = target.Split(':') switch
        {
            [var host, var number] => (host, number),
            ["https", var host, var number] => (host, number),
            _ => (target, ""),
        };
        if (!request.IsMethod("GET")) return StatusErrors.MethodNotAllowed;
        if (!Passed.Contains(path))
        {
            return StatusErrors.BadRequest($"the proxy of a node leads to {string.Join(", ", Passed)}, and not to \"{path}\"");
        }
        var call = new ResourceCall(request, KindOf<Node>.Definition, "", target, "proxy");
        if (await reviews.ConnectAsync(call) is { } denied) return denied;
        if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        if (storage.Find<Node>(at, "", name) is not { } node) return StatusErrors.NotFound("nodes", "", name);
        if (DroneAddress.Of(node.Value) is not { } drone) return StatusErrors.Unavailable($"node {name} has told no address yet");
        if (port is not ("" or KubeletPort) && port != $"{drone.Port}")
        {
            return StatusErrors.BadRequest($"the proxy of node {name} leads only to its drone, on port {drone.Port}");
        }
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(request.Cancellation);
        timeout.CancelAfter(limits.DroneTimeout);
        try
        {
            using HttpResponseMessage answer = await dialer.SendAsync(HttpMethod.Get, drone, "/" + path, null, timeout.Token);
            return await HttpForwarding.PassAsync(answer, request, location => location.OriginalString);
        }
        catch (Exception failed) when (!request.Http.Response.HasStarted && !request.Cancellation.IsCancellationRequested
            && failed is HttpRequestException or IOException or OperationCanceledException)
        {
            return StatusErrors.Unavailable(
                $"drone {drone.Node} at {drone.Host}:{drone.Port} cannot be reached: {(failed.InnerException ?? failed).Message}");
        }
    }
}
