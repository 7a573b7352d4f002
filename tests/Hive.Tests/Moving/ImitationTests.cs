using System.Text.Json.Nodes;
using Hive.Transfer.Copying;
using Hive.Transfer.Moving;
using Xunit;
using static Hive.Tests.Moving.Saved;

namespace Hive.Tests.Moving;

/// <summary>
/// A user fills one namespace with objects that mix the names, marks, owners and volumes of all others. The plans for the rest of the
/// cluster must stay as they are.
/// </summary>
public sealed class ImitationTests
{
    private const string Theirs = "a";
    private const string Rbac = "rbac.authorization.k8s.io/v1";

    private static readonly SavedObject[] Cluster = Read($$$"""
        v1 Namespace shop
        v1 ServiceAccount kube-system/sealer
        {{{Rbac}}} RoleBinding shop/sealer | | subjects: [{kind: ServiceAccount, namespace: kube-system, name: sealer}]
        {{{Rbac}}} Role kube-system/system:standard | labels: {kubernetes.io/bootstrapping: rbac-defaults}
        apps/v1 Deployment watch/metrics | labels: {helm.sh/chart: metrics-server-3.1.0}, {{{Release("watch", "metrics")}}}
          | spec: { {{{Pods}}} }
        v1 Secret watch/record | labels: {owner: helm, name: metrics}
        networking.k8s.io/v1 NetworkPolicy shop/closed | {{{Release("shop", "rules")}}} | spec: {podSelector: {}}
        apps/v1 Deployment kube-system/traefik | {{{Release("kube-system", "traefik")}}} | spec: { {{{Pods}}} }
        helm.cattle.io/v1 HelmChart shop/chart
        v1 ConfigMap kube-system/left
          | annotations: {objectset.rio.cattle.io/owner-gvk: 'k3s.cattle.io/v1, Kind=Addon', objectset.rio.cattle.io/owner-name: traefik}
        v1 PersistentVolume pvc-1 | annotations: {pv.kubernetes.io/provisioned-by: rancher.io/local-path}
          | spec: {claimRef: {namespace: shop, name: data-db-0, uid: data-db-0}, hostPath: {path: /data}}
        v1 PersistentVolume nas | | spec: {claimRef: {namespace: shop, name: files, uid: files}, nfs: {server: s, path: /}}
        v1 PersistentVolumeClaim shop/data-db-0 | {{{OwnedBy("apps/v1", "StatefulSet", "db")}}} | spec: {volumeName: pvc-1}
        v1 PersistentVolumeClaim shop/files | | spec: {volumeName: nas}
        apps/v1 StatefulSet shop/db | | spec: { {{{Pods}}}, volumeClaimTemplates: [{metadata: {name: data}}],
          persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}
        v1 Secret shop/password | {{{OwnedBy("apps/v1", "StatefulSet", "db")}}}
        networking.k8s.io/v1 IngressClass other | annotations: {ingressclass.kubernetes.io/is-default-class: 'false'}
        v1 ConfigMap kube-system/coredns | annotations: {ingressclass.kubernetes.io/is-default-class: 'true'}
        networking.k8s.io/v1 Ingress shop/site | | spec: {rules: [{host: shop.test}]}
        v1 Service shop/web | | spec: {ports: [{port: 80}]}
        """);

    public static TheoryData<string> Commands => ["import", "export", "restore", "prune", "undelete"];

    [Theory]
    [MemberData(nameof(Commands))]
    public void Objects_of_one_namespace_change_no_plan_for_the_others(string command)
    {
        string[] alone = [.. Plan(command, Cluster)];
        Assert.NotEmpty(alone);
        for (int seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            SavedObject[] imitations = [.. Cluster.Where(item => item.Namespace.Length > 0).Select(item => Imitate(item, random))];

            string[] beside = [.. Plan(command, [.. imitations, .. Cluster])];

            string[] changes = [.. beside.Except(alone).Select(line => "+ " + line), .. alone.Except(beside).Select(line => "- " + line)];
            Assert.True(changes.Length == 0, $"seed {seed}:\n{string.Join('\n', changes)}");
        }
    }

    [Theory]
    [InlineData("/own-N", 0)]
    [InlineData("/", 1)]
    public void Namespaces_that_share_a_host_wait_only_for_the_holder_of_their_path(string path, int lastRound)
    {
        string line = $"networking.k8s.io/v1 Ingress n-N/i | | spec: {{rules: [{{host: h, http: {{paths: [{{path: {path}}}]}}}}]}}";
        var ingresses = Enumerable.Range(0, 40).SelectMany(number => Read(line.Replace("-N", $"-{number}", StringComparison.Ordinal)));

        Assert.Equal(lastRound, Seniority.RoundsOf(ingresses).Values.Max());
    }

    [Theory]
    [InlineData("a", "apps/v1 Deployment a/w | | spec: {replicas: 4}, status: {updatedReplicas: 3}", true)]
    [InlineData("b", "apps/v1 Deployment a/w | | spec: {replicas: 4}, status: {updatedReplicas: 3}", false)]
    [InlineData("a", "apps/v1 Deployment a/w | | spec: {replicas: 4}, status: {updatedReplicas: 4}", false)]
    [InlineData("a", "batch/v1 Job a/w | | spec: {parallelism: 9}, status: {active: 1}", true)]
    [InlineData("a", "batch/v1 Job a/w | | spec: {parallelism: 9, completions: 1}, status: {active: 1}", false)]
    public void Only_a_workload_that_lacked_pods_comes_after_its_quota(string guarded, string workload, bool isLast)
    {
        CopyPlan plan = CopyPlanner.Plan(Read($"v1 ResourceQuota {guarded}/q\n{workload}"), new PresentCluster([]), new CopyChoices());

        Assert.Equal(isLast, plan.Steps[^1].Object.IsWorkload);
        var files = ExportRules.Of([.. plan.Steps.Select(step => step.Object)], null).Manifests;
        Assert.Equal(isLast, files[ExportRules.Files[^1]].Last().IsWorkload);
    }

    private static string Release(string space, string name) =>
        $"annotations: {{meta.helm.sh/release-name: {name}, meta.helm.sh/release-namespace: {space}}}";

    private static SavedObject Imitate(SavedObject original, Random random)
    {
        SavedObject copy = original.Clone();
        (copy.Metadata["namespace"], copy.Metadata["uid"]) = (Theirs, $"their-{original.Kind}-{original.Uid}");
        foreach (string part in (string[])["labels", "annotations", "ownerReferences"])
        {
            JsonNode?[] choices = [null, .. Cluster.Select(item => item.Metadata[part]).OfType<JsonNode>()];
            copy.Metadata[part] = choices[random.Next(choices.Length)]?.DeepClone();
        }
        return new SavedObject(copy.Json);
    }

    private static bool IsOfOthers(SavedObject item) => item.Namespace != Theirs;

    private static IEnumerable<string> Plan(string command, SavedObject[] objects)
    {
        SavedObject[] all = [.. objects.Select(item => item.Clone())];
        var pruning = new CopyChoices { IsUndo = true, WholeNamespaces = ["shop"], Pruning = Pruning.Objects };
        return command switch
        {
            "import" => Describe(ImportRules.Plan(new ClusterContent(all, []), new TargetFacts(), new ImportChoices())),
            "export" => ExportRules.Of(all, null).Manifests.SelectMany(file => file).Where(IsOfOthers).Select(item => $"{item.Json}"),
            "restore" => Describe(CopyPlanner.Plan(all, new PresentCluster([]), new CopyChoices())),
            "prune" => Describe(CopyPlanner.Plan([], new PresentCluster(all), pruning)),
            _ => Companions.Of([all.Single(item => item.Uid == "db")], all, []).Select(item => $"{item}"),
        };
    }

    private static IEnumerable<string> Describe(ImportPlan plan) =>
    [
        .. plan.Objects.Where(IsOfOthers).Select(item => item.Json.ToJsonString()),
        .. plan.Awaited.Select(data => $"{data.Claim} {data.Command}"),
        .. plan.Safeguards.Select(safeguard => $"{safeguard.Command}"),
    ];

    private static IEnumerable<string> Describe(CopyPlan plan) => plan.Steps.Where(step => IsOfOthers(step.Object)).Select(
        step => $"{step.Action} {step.Object} {step.Note}, frees {string.Join(' ', step.Frees.Select(freed => freed.Dependent))}");
}
