using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;

namespace Hive.Scenarios;

/// <summary>
/// Writes what kubelets would write about the pods of one scene. The nodes act in rounds, and only when
/// the controllers are done, so both clusters pass through the same states. A pod's image says how it behaves.
/// </summary>
internal sealed class ScriptedNodes(Stage stage, Scene scene)
{
    public const string Manager = "kubelet";

    private const int Terminated = 143;

    /// <summary>Containers start and end in the past, so that Kubernetes has no back-off to wait for.</summary>
    private static readonly TimeSpan LongAgo = TimeSpan.FromHours(1);

    private static int _addresses;

    public bool HasWork => scene.Find("Pod").Any(pod => ShouldStart(pod) || ShouldStop(pod));

    public static string Ago(TimeSpan time) => $"{DateTime.UtcNow - time:s}Z";

    /// <summary>Starts the pods that have got a node, and stops those that are being deleted.</summary>
    public async Task RunRoundAsync()
    {
        SeenObject[] pods = scene.Find("Pod");
        foreach (SeenObject pod in pods.Where(ShouldStop)) await StopAsync(pod);
        foreach (SeenObject pod in pods.Where(ShouldStart)) await RunAsync(pod, isReady: Image(pod) != "unready");
    }

    public Task RunAsync(SeenObject pod, bool isReady, int restarts = 0) =>
        ReportAsync(pod, "Running", isReady, restarts, $$"""{"running":{"startedAt":"{{Ago(LongAgo)}}"} }""");

    public Task EndAsync(SeenObject pod, int code) => ReportAsync(pod, code == 0 ? "Succeeded" : "Failed", isReady: false, restarts: 0,
        $$"""{"terminated":{"exitCode":{{code}},"finishedAt":"{{Ago(LongAgo)}}"} }""");

    public async Task StopAsync(SeenObject pod)
    {
        // Without a finalizer the pod goes at once. It would be chance whether a controller saw its last phase.
        bool stays = pod.Value.Entries("metadata", "finalizers").Length > 0;
        if (stays && !pod.HasEnded) await EndAsync(pod, Image(pod) == "graceful" ? 0 : Terminated);
        var options = new JsonObject { ["gracePeriodSeconds"] = 0, ["preconditions"] = new JsonObject { ["uid"] = pod.Uid } };
        CheckUnlessGone(await stage.SendAsync(HttpMethod.Delete, PathOf(pod), options));
    }

    private static string Image(SeenObject pod) => pod.Value.Entries("spec", "containers")[0].Text("image");

    private static bool ShouldStart(SeenObject pod) =>
        pod is { Phase: "Pending", IsTerminating: false } && pod.Value.Text("spec", "nodeName").Length > 0 && Image(pod) != "pending";

    private static bool ShouldStop(SeenObject pod) =>
        pod.IsTerminating && pod.Value.Text("metadata", "deletionGracePeriodSeconds") != "0" && Image(pod) != "slow";

    private static void CheckUnlessGone(Reply reply)
    {
        if (reply.Code is not (404 or 409)) reply.Check();
    }

    private string PathOf(SeenObject pod) => $"/api/v1/namespaces/{scene.Namespace}/pods/{pod.Name}";

    private async Task ReportAsync(SeenObject pod, string phase, bool isReady, int restarts, string state)
    {
        int number = Interlocked.Increment(ref _addresses);
        string address = pod.Value.Text("status", "podIP") is { Length: > 0 } known ? known : $"10.42.{number / 250}.{number % 250 + 1}";
        IEnumerable<string> containers = pod.Value.Entries("spec", "containers").Select(container => $$"""
            {"name":"{{container.Text("name")}}","image":"{{container.Text("image")}}","imageID":"",
             "ready":{{(isReady ? "true" : "false")}},"restartCount":{{restarts}},"state":{{state}} }
            """);
        JsonNode patch = JsonNode.Parse($$"""
            {"status":{"phase":"{{phase}}","podIP":"{{address}}","podIPs":[{"ip":"{{address}}"}],"startTime":"{{Ago(LongAgo)}}",
             "conditions":[{"type":"Ready","status":"{{isReady}}","lastTransitionTime":"{{Ago(default)}}"}],
             "containerStatuses":[{{string.Join(',', containers)}}]} }
            """)!;
        string path = $"{PathOf(pod)}/status?fieldManager={Manager}";
        CheckUnlessGone(await stage.SendAsync(HttpMethod.Patch, path, patch, KubernetesClient.StrategicMergePatch));
    }
}
