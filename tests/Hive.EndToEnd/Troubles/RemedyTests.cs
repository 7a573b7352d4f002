using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Troubles;

/// <summary>The commands that <c>hive why</c> prints as remedies are typed into a shell, and must mend.</summary>
public sealed class RemedyTests : IAsyncLifetime
{
    private const string Program = "name: c, image: 'hive.io/host:1'";
    private TestCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        Needs.Root();
        Needs.Program("busybox");
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public Task Printed_remedies_mend() =>
        Task.WhenAll(ReleasedVolumeAsync(), HostPortAsync(), ServiceVariableAsync(), AwaitedServiceAsync());

    private async Task ReleasedVolumeAsync()
    {
        const string Claim = """
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
             spec: {storageClassName: manual, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
            """;
        const string Path = $"{ClusterApi.Core}/persistentvolumeclaims/data";
        Task UntilBoundAsync() => _cluster.Client.UntilAsync(Path, claim => $"{claim["status"]?["phase"]}" == "Bound", "it is bound");
        await ApplyAsync("""
            {apiVersion: v1, kind: PersistentVolume, metadata: {name: disk},
             spec: {storageClassName: manual, accessModes: [ReadWriteOnce], capacity: {storage: 1Mi}, hostPath: {path: /mnt}}}
            """);
        await ApplyAsync(Claim);
        await UntilBoundAsync();
        (await _cluster.KubectlAsync("delete", "pvc/data")).Must();
        await ApplyAsync(Claim);

        await TypeRemedyAsync("is Released");

        await UntilBoundAsync();
    }

    private async Task HostPortAsync()
    {
        string port = TestCluster.FreeAddresses(1)[0].Split(':')[1];
        Task DeployAsync(int seconds) =>
            ApplyAsync(Deployment("edge", $"command: [sleep, '{seconds}'], ports: [{{containerPort: 80, hostPort: {port}}}]"));
        await DeployAsync(600);
        await UntilRolledOutAsync("edge");
        await DeployAsync(700);

        await TypeRemedyAsync("its own old pod has the host port");

        await UntilRolledOutAsync("edge");
    }

    private async Task ServiceVariableAsync()
    {
        await ApplyAsync("{apiVersion: v1, kind: Service, metadata: {name: notes}, spec: {ports: [{port: 80}]}}");
        // A container that starts before its node knows the Service lacks the variable, so this one ends in any case.
        await ApplyAsync(Deployment("notes", "command: [sh, -c, 'echo \"port ${NOTES_PORT:-8080}\"; exit 1']"));

        await TypeRemedyAsync("sets NOTES_PORT");

        static bool IsMended(JsonNode pod) => (bool?)pod["spec"]!["enableServiceLinks"] == false;
        JsonNode pods = await _cluster.Client.UntilAsync($"{ClusterApi.Core}/pods", list => list.Items().Any(IsMended), "a new pod");
        await _cluster.Client.UntilPrintsAsync($"{pods.Items().First(IsMended)["metadata"]!["name"]}", "port 8080");
    }

    private async Task AwaitedServiceAsync()
    {
        const string Script = "until busybox nslookup store.default.svc.cluster.local >/dev/null; do echo still alone; sleep 1; done";
        await ApplyAsync($$"""
            {apiVersion: v1, kind: Pod, metadata: {name: early}, spec: {terminationGracePeriodSeconds: 1,
             initContainers: [{name: wait, image: 'hive.io/host:1', command: [sh, -c, '{{Script}}']}],
             containers: [{ {{Program}}, command: [sleep, '600'] }] } }
            """);
        await UntilToldAsync("keeps asking DNS for store");
        await _cluster.Client.UntilSaysAsync("/hive/v1/why", "log: still alone");

        await ApplyAsync("{apiVersion: v1, kind: Service, metadata: {name: store}, spec: {ports: [{port: 80}]}}");

        await _cluster.Client.UntilAsync($"{ClusterApi.Core}/pods/early", pod => $"{pod["status"]?["phase"]}" == "Running", "it runs");
    }

    private static string Deployment(string name, string fields) => $$"""
        {apiVersion: apps/v1, kind: Deployment, metadata: {name: {{name}} }, spec: {selector: {matchLabels: {app: {{name}} } },
         template: {metadata: {labels: {app: {{name}} } },
                    spec: {terminationGracePeriodSeconds: 1, containers: [{ {{Program}}, {{fields}} }]} } } }
        """;

    private async Task TypeRemedyAsync(string cause) => await TypeAsync($"{(await UntilToldAsync(cause))["remedy"]}");

    private async Task<JsonNode> UntilToldAsync(string cause)
    {
        JsonNode? Find(JsonNode why) =>
            why["diagnoses"]!.AsArray().FirstOrDefault(one => $"{one!["cause"]}".Contains(cause, StringComparison.Ordinal));
        JsonNode report = await _cluster.Client.UntilAsync("/hive/v1/why", why => Find(why) is not null, cause);
        return Find(report)!;
    }

    private async Task TypeAsync(string advice)
    {
        string words = advice.Split(": hive ")[1];
        string profile = Path.Combine(_cluster.Folder, "client.json");
        (await Tool.RunAsync("sh", ["-c", $"\"$0\" --profile \"$1\" {words}", Tool.Hive, profile])).Must();
    }

    private async Task ApplyAsync(string manifest) =>
        (await _cluster.KubectlOfAsync("kubectl", $"---\n{manifest}", "apply", "--validate=false", "-f", "-")).Must();

    private async Task UntilRolledOutAsync(string name) => (await _cluster.KubectlAsync("rollout", "status", $"deployment/{name}")).Must();
}
