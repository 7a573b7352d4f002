using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;

using KubernetesClient cluster = KubernetesClient.Connect(ClientProfile.Load(args[0]));

var patch = new JsonObject { ["metadata"] = new JsonObject { ["labels"] = new JsonObject { ["fourth"] = "hello" } } };
ApiAnswer patched = await cluster.PatchAsync("/api/v1/namespaces/default", patch, KubernetesClient.MergePatch, default);
Console.WriteLine(patched.Ok ? patched.Body!["metadata"]!["labels"]!["fourth"] : patched.Message);

await foreach (WatchEvent news in Reflector.FollowAsync(cluster, "/api/v1/nodes", KubernetesClient.Json, TimeProvider.System, default))
{
    if (news is not WatchEvent.Complete nodes) continue;
    Console.WriteLine(nodes.Items.Single()["metadata"]!["name"]);
    break;
}
