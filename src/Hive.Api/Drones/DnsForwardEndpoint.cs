using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Store;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Drones;

/// <summary>
/// Lets <c>kubectl port-forward service/kube-dns</c> reach the DNS server of a drone. kubectl demands a
/// selector and a running pod, and the built-in DNS has neither. So this command alone is shown both.
/// Nothing is stored, and the caller needs the same rights as for a real pod.
/// </summary>
internal sealed class DnsForwardEndpoint(ObjectStorage storage, StoreClient store, RequestReviews reviews, DroneTunnel tunnel) : IEndpoint
{
    private const string Home = "kube-system", ServiceName = "kube-dns", Label = "hive.io/built-in";

    /// <summary>No stored pod can have this name, because of its colon.</summary>
    private const string PodName = "hive:dns";

    private static readonly Pod StandIn = new()
    {
        Metadata = new ObjectMeta { Name = PodName, Namespace = Home, Labels = StringMap.Of((Label, ServiceName)) },
        Status = new PodStatus { Phase = PodPhase.Running },
    };

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Target is not { Group: "", Namespace: Home, Watch: false } target) return false;
        if (target is { Resource: "pods", Name: PodName, Subresource: "portforward" })
        {
            StatusError? error = await ForwardAsync(request);
            if (error is not null) await request.RefuseAsync(error);
            return true;
        }
        if (!request.IsMethod("GET") || request.Http.Request.Headers["Kubectl-Command"] != "kubectl port-forward") return false;
        byte[]? answer = (target.ResourcePath, target.Name) switch
        {
            ("services", ServiceName) => ServiceWithSelector(),
            ("pods", PodName) => HiveJson.Write(StandIn),
            ("pods", "") when SelectsStandIn(request) => HiveJson.Write(new ObjectList<Pod> { Items = [StandIn] }),
            _ => null,
        };
        if (answer is not null) await request.AnswerJsonAsync(200, answer);
        return answer is not null;
    }

    private static bool SelectsStandIn(ApiRequest request) => request.Query.Text("labelSelector") == $"{Label}={ServiceName}";

    private static bool CanForward(Node node) =>
        node.Status.Conditions.Find(NodeConditionType.Ready)?.Status == ConditionStatus.True && !DroneReleases.IsBeforeVersion03(node);

    /// <summary>Returns null if the Service selects pods of the user's own DNS server.</summary>
    private byte[]? ServiceWithSelector()
    {
        if (storage.Find<Service>(storage.Local, Home, ServiceName)?.Value is not { Spec.Selector.Count: 0 } service) return null;
        return HiveJson.Write(service with { Spec = service.Spec with { Selector = StandIn.Metadata.Labels } });
    }

    private async ValueTask<StatusError?> ForwardAsync(ApiRequest request)
    {
        var call = new ResourceCall(request, KindOf<Pod>.Definition, Home, PodName, "portforward");
        StatusError? denied = await reviews.ConnectAsync(call);
        if (denied is not null) return denied;
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(request.Cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        StatusError? failure = StatusErrors.Unavailable("the cluster's DNS runs on the nodes, and no node of this release is ready");
        Node[] ready = [.. storage.Scan<Node>(at, "").Where(CanForward)];
        foreach (DroneAddress drone in ready.Select(DroneAddress.Of).OfType<DroneAddress>())
        {
            failure = await tunnel.RunAsync(call, drone, "/portforward/dns");
            bool isNodeUnavailable = failure?.Code == StatusCodes.Status503ServiceUnavailable;
            if (!isNodeUnavailable) break;
        }
        return failure;
    }
}
