using Hive.Client.Kubernetes;
using Hive.TestKit;

namespace Hive.Benchmarks.Churn;

/// <summary>One round of work that leaves no object behind. All names are new, so that tables by name would grow.</summary>
internal sealed class ChurnCycle(TestCluster cluster, int number, CancellationToken cancellation)
{
    private const int Rollouts = 3, Watches = 20;
    private const string Timeout = "--timeout=110s";

    private readonly string _space = $"churn-{number}", _group = $"g{number}.churn.test";

    public async Task RunAsync()
    {
        await KubectlAsync("create", "namespace", _space);
        using KubernetesClient client = cluster.Kubernetes();
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task watches = Task.WhenAll(Enumerable.Range(0, Watches).Select(_ => WatchAsync(client, watching.Token)));
        string file = Path.Combine(cluster.Folder, "churn.yaml");
        for (int version = 0; version < Rollouts; version++)
        {
            await File.WriteAllTextAsync(file, Manifest(version), cancellation);
            (await cluster.HiveAsync("apply", "-n", _space, "-f", file)).Must();
            await KubectlAsync("rollout", "status", "deployment/web", Timeout);
        }
        await KubectlAsync("wait", "--for=condition=Complete", "job", "--all", Timeout);
        await KubectlAsync("delete", $"crd/things.{_group}", $"namespace/{_space}", Timeout);
        await watching.CancelAsync();
        await watches;
    }

    private async Task KubectlAsync(params string[] words) => (await cluster.KubectlAsync(["-n", _space, .. words])).Must();

    private async Task WatchAsync(KubernetesClient client, CancellationToken ending)
    {
        try
        {
            await client.WatchAsync($"/api/v1/namespaces/{_space}/pods", "0", ending).CountAsync(ending);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The client leaves without a word, as a killed program does.
        }
    }

    private string Manifest(int version) => $$"""
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: things.{{_group}} }
        spec:
          group: {{_group}}
          scope: Namespaced
          names: {plural: things, kind: Thing}
          versions:
          - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true} } }
        ---
        {apiVersion: {{_group}}/v1, kind: Thing, metadata: {name: one}, spec: {version: {{version}} } }
        ---
        {apiVersion: v1, kind: Secret, metadata: {name: token}, stringData: {version: "{{version}}"} }
        ---
        {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 8080}]} }
        ---
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: web}
        spec: {podSelector: {matchLabels: {app: web} }, ingress: [{from: [{podSelector: {} }]}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 3
          selector: {matchLabels: {app: web} }
          template:
            metadata: {labels: {app: web, version: "{{version}}"} }
            spec:
              volumes: [{name: token, secret: {secretName: token} }, {name: scratch, emptyDir: {medium: Memory} }]
              containers:
              - name: web
                image: hive.io/sample-web:1
                readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1}
                volumeMounts: [{name: token, mountPath: /token}, {name: scratch, mountPath: /scratch}]
        ---
        apiVersion: batch/v1
        kind: Job
        metadata: {name: job-{{version}} }
        spec:
          completions: 2
          template: {spec: {restartPolicy: Never, containers: [{name: job, image: "hive.io/host:1", command: ["true"]}]} }
        """;
}
