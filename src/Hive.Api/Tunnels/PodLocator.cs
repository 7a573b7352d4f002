using System.Text;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Tunnels;

/// <summary>A pod, the drone that runs it, and the container that is meant ("" for a request to the whole pod).</summary>
public sealed record LocatedPod(Pod Pod, DroneAddress Drone, string Container);

/// <summary>Finds the drone that runs a pod.</summary>
public sealed class PodLocator(ObjectStorage storage, StoreClient store)
{
    public async ValueTask<Outcome<LocatedPod>> FindAsync(ResourceCall call)
    {
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(call.Cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        if (storage.Find<Pod>(at, call.Namespace, call.Name) is not { } pod) return call.NotFound();
        string? container = "";
        if (call.Subresource != "portforward" && !Container(pod.Value, call.Request.Query.Text("container"))
            .TryGet(out container, out error))
        {
            return error;
        }
        string node = pod.Value.Spec.NodeName;
        if (node.Length == 0) return Unscheduled(call.Name);
        return storage.Find<Node>(at, "", node) is { } known && DroneAddress.Of(known.Value) is { } drone
            ? new LocatedPod(pod.Value, drone, container)
            : StatusErrors.Unavailable($"node {node} has no address for its drone");
    }

    public static StatusError Unscheduled(string pod) => StatusErrors.BadRequest($"pod {pod} does not have a host assigned");

    /// <summary>The container that is meant: the one that is named, or the pod's only one.</summary>
    private static Outcome<string> Container(Pod pod, string asked)
    {
        string[] all = [.. pod.Spec.InitContainers.Select(item => item.Name), .. pod.Spec.Containers.Select(item => item.Name),
            .. pod.Spec.EphemeralContainers.Select(item => item.Name)];
        if (asked.Length > 0)
        {
            return all.Contains(asked, StringComparer.Ordinal)
                ? asked
                : StatusErrors.BadRequest($"container {asked} is not valid for pod {pod.Metadata.Name}");
        }
        if (pod.Spec.Containers.Count == 1) return pod.Spec.Containers[0].Name;
        string names = string.Join(' ', pod.Spec.Containers.Select(item => item.Name));
        string init = pod.Spec.InitContainers.Count == 0
            ? ""
            : $" or one of the init containers: [{string.Join(' ', pod.Spec.InitContainers.Select(item => item.Name))}]";
        return StatusErrors.BadRequest($"a container name must be specified for pod {pod.Metadata.Name}, choose one of: [{names}]{init}");
    }

    /// <summary>Reads the reason from a drone's error.</summary>
    public static async ValueTask<string> WordsAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        byte[] body = await answer.Content.ReadAsByteArrayAsync(cancellation);
        Decoded<Status> status = HiveJson.Read<Status>(body);
        // Drones send it as "reason".
        string text = !status.Ok ? "" : status.Value.Message.Length > 0 ? status.Value.Message : status.Value.Reason;
        return text.Length > 0 ? text : Encoding.UTF8.GetString(body).Trim();
    }

    /// <summary>Converts a drone's error to an error of this server.</summary>
    public static async ValueTask<StatusError> RefusedAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        string text = await WordsAsync(answer, cancellation);
        int code = (int)answer.StatusCode;
        return code is >= 400 and < 500 and not (401 or 403)
            ? new StatusError(code, code == 404 ? StatusReason.NotFound : StatusReason.BadRequest,
                text.Length == 0 ? $"the drone answered {code}" : text)
            : StatusErrors.Internal($"the drone answered {code}: {text}");
    }
}
