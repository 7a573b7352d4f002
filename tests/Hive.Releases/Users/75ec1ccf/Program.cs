using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;

using KubernetesClient cluster = KubernetesClient.Connect(ClientProfile.Load(args[0]));

var note = new JsonObject
{
    ["metadata"] = new JsonObject { ["name"] = "fifth" },
    ["data"] = new JsonObject { ["word"] = "hello" },
};
ApiAnswer created = await cluster.CreateAsync("/api/v1/namespaces/default/configmaps", note, default);
Console.WriteLine(created.Ok ? created.Body!["data"]!["word"] : created.Message);

ApiAnswer nodes = await cluster.GetAsync("/api/v1/nodes", default);
Console.WriteLine(nodes.Ok ? nodes.Body!["items"]![0]!["metadata"]!["name"] : nodes.Message);
