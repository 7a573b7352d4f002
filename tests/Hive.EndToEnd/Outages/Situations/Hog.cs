using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class Hog() : MachineFault(
    "hog", "a pod starts processes until it is refused, and keeps trying")
{
    private const string Pods = "/api/v1/namespaces/default/pods";

    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) =>
        scene.Rack.View.WithObjectAsync(Pods, PodOn(scene.Machine), meanwhile, scene.Cancellation);

    private static string PodOn(Machine machine) => $$"""
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "hog"},
         "spec": {"nodeName": "{{machine.Node}}", "terminationGracePeriodSeconds": 1, "containers": [
           {"name": "hog", "image": "local/shop:1", "command": ["shop", "hog"], "resources": {"limits": {"cpu": "300m"} } }]} }
        """;
}
