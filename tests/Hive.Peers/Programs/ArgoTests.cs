using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers.Programs;

public sealed class ArgoTests : Workbench
{
    private const string Application = "/apis/argoproj.io/v1alpha1/namespaces/default/applications/shop";
    private const string Web = "/apis/apps/v1/namespaces/shop/deployments/web";

    [Fact]
    public async Task Argo_cd_syncs_heals_and_deletes_and_leaves_the_replicas_to_the_autoscaler()
    {
        await RunAsync("git init -b main shop");
        await CommitAsync();
        await RunAsync("kubectl create -f argo-setup.yaml");
        await RunAsync("kubectl wait --for=condition=Established --timeout=2m crd --all");
        await ReplaceAsync("argo-application.yaml", "FOLDER", Folder);
        await RunAsync("kubectl create -f argo-application.yaml");
        StartArgo();

        await Cluster.Client.UntilAsync(Web, web => (int?)web["status"]?["readyReplicas"] == 3, "it is scaled", Tool.Timeout);
        await UntilSyncedAsync();
        Assert.Equal("1", await RunAsync("kubectl get job migrate -n shop -o jsonpath={.status.succeeded}"));
        await RunAsync("kubectl delete service web -n shop --wait=false");
        await Cluster.Client.UntilExistsAsync("/api/v1/namespaces/shop/services/web");
        await ReplaceAsync("shop/shop.yaml", "release: one", "release: two");
        await CommitAsync();
        await UntilSyncedAsync();

        JsonNode rolled = (await Cluster.Client.GetAsync(Web, default)).Body!;
        Assert.Equal("two 3", $"{rolled["spec"]!["template"]!["metadata"]!["labels"]!["release"]} {rolled["spec"]!["replicas"]}");
        Assert.Equal("1", await RunAsync("kubectl get events -n shop --field-selector=reason=SuccessfulRescale -o jsonpath={..count}"));
        await RunAsync("kubectl delete application shop");
        await Cluster.Client.UntilGoneAsync(Web);
    }

    private void StartArgo()
    {
        IReadOnlyList<int> ports = FreePorts.Take(4);
        string cache = $"--redis 127.0.0.1:{ports[0]}";
        Start("redis", $"redis-server --bind 127.0.0.1 --port {ports[0]}");
        (Variables["ARGOCD_FAKE_IN_CLUSTER"], Variables["ARGOCD_GPG_ENABLED"]) = ("true", "false");
        (Variables["ARGOCD_PLUGINSOCKFILEPATH"], Variables["ARGOCD_BINARY_NAME"]) = (Folder, "argocd-repo-server");
        Start("repositories", $"argocd {cache} --address 127.0.0.1 --port {ports[1]} --metrics-port {ports[2]} --disable-tls");
        Variables["ARGOCD_BINARY_NAME"] = "argocd-application-controller";
        Start("argo", $"argocd {cache} --repo-server 127.0.0.1:{ports[1]} --repo-server-plaintext --metrics-port {ports[3]} "
            + "--app-resync 10 --app-resync-jitter 0");
    }

    private async Task UntilSyncedAsync()
    {
        string wanted = $"{await RunAsync("git -C shop rev-parse HEAD")} Synced Healthy Succeeded";
        await RunAsync("kubectl annotate application shop --overwrite argocd.argoproj.io/refresh=hard");
        static string Summary(JsonNode? of) =>
            $"{of?["sync"]?["revision"]} {of?["sync"]?["status"]} {of?["health"]?["status"]} {of?["operationState"]?["phase"]}";
        await Cluster.Client.UntilAsync(Application, application => Summary(application["status"]) == wanted, wanted);
    }

    private async Task CommitAsync()
    {
        await RunAsync("git -C shop add .");
        await RunAsync("git -C shop -c user.name=test -c user.email=test@example.invalid commit -m change");
    }

    private async Task ReplaceAsync(string name, string old, string fresh)
    {
        string file = Path.Combine(Folder, name);
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace(old, fresh, StringComparison.Ordinal));
    }
}
