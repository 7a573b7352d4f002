using System.Net;
using System.Text.Json.Nodes;
using Hive.Commands.Moving;
using Hive.Objects;
using Hive.Transfer.Copying;
using Hive.Transfer.Moving;
using Xunit;
using static Hive.Tests.Moving.Saved;

namespace Hive.Tests.Moving;

/// <summary>What an import replaces, leaves out, changes and reports.</summary>
public sealed class ImportRulesTests
{
    private const string Rbac = "rbac.authorization.k8s.io/v1";
    private const string Addon =
        "annotations: {objectset.rio.cattle.io/owner-gvk: 'k3s.cattle.io/v1, Kind=Addon', objectset.rio.cattle.io/owner-name:";
    private const string OfTraefik = "annotations: {meta.helm.sh/release-name: traefik, meta.helm.sh/release-namespace: kube-system}";
    private const string Size = "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}";
    private const string Capacity =
        "accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, claimRef: {namespace: shop, name: data-db-0, uid: data-db-0}";

    private const string OnOldNode =
        "{nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [old-1]}]}]}";

    private const string LocalPath = $$$"""
        storage.k8s.io/v1 StorageClass local-path | annotations: {storageclass.kubernetes.io/is-default-class: 'true'}
          | provisioner: rancher.io/local-path
        v1 PersistentVolume pvc-1 | annotations: {pv.kubernetes.io/provisioned-by: rancher.io/local-path}
          | spec: { {{{Capacity}}}, local: {path: /var/lib/rancher/k3s/storage/pvc-1}, nodeAffinity: {required: {{{OnOldNode}}} }}
        v1 PersistentVolumeClaim shop/data-db-0 | | spec: { {{{Size}}}, storageClassName: local-path, volumeName: pvc-1}
        apps/v1 StatefulSet shop/db | | spec: { {{{Pods}}}, volumeClaimTemplates: [{metadata: {name: data}, spec: { {{{Size}}} }}]}
        """;

    private const string Traefik = $$"""
        helm.cattle.io/v1 HelmChart kube-system/traefik | {{Addon}} traefik}
        apps/v1 Deployment kube-system/traefik | {{OfTraefik}}
        v1 Secret kube-system/sh.helm.release.v1.traefik.v1 | labels: {owner: helm, name: traefik}
        """;

    private static readonly TargetFacts Target = new()
    {
        Nodes = [new Node { Metadata = new ObjectMeta { Name = "new-1", Labels = StringMap.Of(("kubernetes.io/hostname", "new-1")) } }],
        ServiceRanges = [IPNetwork.Parse("10.43.0.0/16")],
    };

    private static readonly ImportChoices Renaming = new() { Nodes = new Dictionary<string, string> { ["old-1"] = "new-1" } };

    private static ImportPlan Plan(string objects, ImportChoices? choices = null, string inHive = "v1 Node n") =>
        ImportRules.Plan(new ClusterContent(Read(objects), []), Target with { Objects = Read(inHive) }, choices ?? new ImportChoices());

    private static string Report(ImportPlan plan)
    {
        var text = new StringWriter();
        ImportReport.WritePlan(text, plan);
        return $"{text}";
    }

    [Fact]
    public void Dropped_field_is_reported() => Assert.Contains("spec.hostnameOverride: dropped",
        Report(Plan("v1 Pod shop/a | | spec: {hostnameOverride: a_b, containers: [{name: c, image: i}]}")), StringComparison.Ordinal);

    [Fact]
    public void Target_of_an_older_autoscaler_gets_its_group()
    {
        SavedObject old = Read("autoscaling/v2 HorizontalPodAutoscaler shop/a | | spec: {scaleTargetRef: {kind: Deployment, name: a}}")[0];
        Assert.Equal("apps/v1", $"{CopyForms.Portable(old).Spec["scaleTargetRef"]!["apiVersion"]}");
        JsonNode undone = CopyForms.Replacement(old, CopyForms.Portable(old), isUndo: true)!;
        Assert.Equal("apps/v1", $"{undone["spec"]!["scaleTargetRef"]!["apiVersion"]}");
    }

    [Theory]
    [InlineData("apps/v1 Deployment kube-system/coredns", "CoreDNS")]
    [InlineData("v1 Service kube-system/kube-dns | | spec: {selector: {a: b}}", "CoreDNS")]
    [InlineData("apps/v1 DaemonSet kube-system/kube-proxy", "kube-proxy")]
    [InlineData("apps/v1 DaemonSet kube-flannel/kube-flannel-ds", "CNI")]
    [InlineData("apps/v1 DaemonSet kube-system/calico-node", "CNI")]
    [InlineData("apiextensions.k8s.io/v1 CustomResourceDefinition x | | spec: {group: crd.projectcalico.org}", "CNI")]
    [InlineData("apiregistration.k8s.io/v1 APIService v1beta1.metrics.k8s.io | | spec: {service: {name: m}}", "metrics-server")]
    [InlineData("apps/v1 Deployment monitoring/m | labels: {helm.sh/chart: metrics-server-3.12.1}", "metrics-server")]
    [InlineData("apps/v1 Deployment kube-system/local-path-provisioner", "local-path")]
    [InlineData("apps/v1 DaemonSet kube-system/svclb-web-0123abcd", "ServiceLB")]
    [InlineData("v1 Secret kube-system/pi.node-password.k3s", "control plane")]
    [InlineData("v1 ConfigMap kube-public/cluster-info", "control plane")]
    [InlineData($"{Rbac} ClusterRoleBinding kubeadm:cluster-admins", "control plane")]
    [InlineData($"{Rbac} ClusterRoleBinding kube-apiserver-kubelet-admin | {Addon} rolebindings}}", "control plane")]
    [InlineData($"{Rbac} ClusterRole view | labels: {{kubernetes.io/bootstrapping: rbac-defaults}}", "control plane")]
    [InlineData("scheduling.k8s.io/v1 PriorityClass system-node-critical", "control plane")]
    [InlineData("batch/v1 Job shop/helm-install-x | annotations: {objectset.rio.cattle.io/owner-gvk: 'helm.cattle.io/v1, Kind=HelmChart'}",
        "Helm")]
    public void Part_of_the_distribution_is_replaced(string line, string component)
    {
        ImportPlan plan = Plan(line);

        Assert.Empty(plan.Objects);
        Assert.Contains(component, Assert.Single(plan.Replaced).Component.Name, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("v1 ConfigMap shop/coredns")]
    [InlineData($"{Rbac} ClusterRole team-view | labels: {{kubernetes.io/bootstrapping: rbac-defaults}}")]
    [InlineData($"{Rbac} Role shop/view | labels: {{kubernetes.io/bootstrapping: rbac-defaults}}")]
    [InlineData("v1 Namespace calico-fans")]
    [InlineData("v1 ConfigMap kube-system/sealed-secrets")]
    [InlineData($"v1 ConfigMap shop/from-the-manifests-folder | {Addon} shop}}")]
    [InlineData("v1 ConfigMap shop/m | labels: {helm.sh/chart: metrics-server-exporter-1.0.0}")]
    [InlineData($"v1 ConfigMap kube-system/traefik | {OfTraefik}")]
    public void Object_of_a_user_is_copied_without_a_remark(string line)
    {
        ImportPlan plan = Plan(line);

        Assert.Equal((1, 0), (plan.Objects.Count, plan.Remarks.Count));
    }

    [Theory]
    [InlineData("v1 Pod shop/p | ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: r, uid: r, controller: true}]")]
    [InlineData("v1 Pod shop/p | | status: {phase: Succeeded}")]
    [InlineData("v1 ConfigMap shop/kube-root-ca.crt")]
    [InlineData("v1 ConfigMap kube-system/deleted-volume-u | labels: {hive.io/deleted-volume: 'true'}")]
    [InlineData("v1 ConfigMap shop/c | deletionTimestamp: '2024-01-01T00:00:00Z'")]
    [InlineData("v1 Namespace shop | deletionTimestamp: '2024-01-01T00:00:00Z'\nv1 ConfigMap shop/c")]
    [InlineData("v1 Secret kube-system/bootstrap-token-abcdef | | type: bootstrap.kubernetes.io/token")]
    [InlineData("v1 Service default/kubernetes\nv1 Endpoints default/kubernetes")]
    [InlineData("coordination.k8s.io/v1 Lease shop/leader")]
    [InlineData("batch/v1 Job shop/j | ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: c, uid: c, controller: true}]")]
    [InlineData("apps/v1 Deployment kube-system/coredns\napps/v1 ReplicaSet kube-system/r "
        + "| ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: coredns, uid: coredns, controller: true}]")]
    public void Object_of_the_moment_is_left_out(string lines) => Assert.Empty(Plan(lines).Objects);

    [Fact]
    public void Only_the_endpoints_of_a_service_without_a_selector_are_copied() => Assert.Equal(["manual"], Plan("""
        v1 Service shop/manual
        v1 Endpoints shop/manual
        v1 Service shop/web | | spec: {selector: {a: b}}
        v1 Endpoints shop/web
        """).Objects.Where(item => item.Kind == "Endpoints").Select(item => item.Name));

    [Theory]
    [InlineData("cilium.io/v2 CiliumNetworkPolicy shop/deny", "traffic that they block will pass")]
    [InlineData("v1 ConfigMap kube-system/coredns-custom", "dnsForwarders")]
    [InlineData("""v1 ConfigMap kube-system/coredns | | data: {Corefile: ".:53 {\n}\nlan {\n}"}""", "dnsForwarders")]
    [InlineData("helm.cattle.io/v1 HelmChart shop/wiki", "upgrade that with helm")]
    [InlineData("resource.k8s.io/v1beta1 DeviceClass gpu", "does not serve this kind")]
    [InlineData("v1 ConfigMap shop/c | | data: {'a b': c}", "Hive refuses it: data")]
    [InlineData("v1 Pod kube-system/own-old-1 | annotations: {kubernetes.io/config.mirror: x}, "
        + "ownerReferences: [{apiVersion: v1, kind: Node, name: o, uid: o, controller: true}]", "static pod")]
    [InlineData("v1 Pod shop/p | | spec: {containers: [{name: c, image: i}], volumes: [{name: v, gitRepo: {repository: r}}]}",
        "type gitRepo")]
    [InlineData("v1 Pod shop/p | | spec: {containers: [{name: c, image: i}], nodeSelector: {disk: ssd}}", "No node of Hive")]
    [InlineData($"v1 PersistentVolume v | | spec: {{{Capacity}, csi: {{driver: driver.longhorn.io, volumeHandle: h}}}}",
        "disks of the old")]
    [InlineData($"v1 PersistentVolume v | | spec: {{{Capacity}, awsElasticBlockStore: {{volumeID: v}}}}", "Use a CSI driver")]
    [InlineData("apiregistration.k8s.io/v1 APIService v1.a.test | | spec: {service: {namespace: shop, name: api}}", "its Service shop/api")]
    [InlineData($"{Traefik}\nnetworking.k8s.io/v1 Ingress shop/i | annotations: {{traefik.ingress.kubernetes.io/router.middlewares: auth}}"
        + " | spec: {ingressClassName: traefik, defaultBackend: {service: {name: s, port: {number: 80}}}}", "router.middlewares")]
    public void Report_says_what_will_not_work(string lines, string reason) =>
        Assert.Contains(reason, Assert.Single(Plan(lines).Remarks, remark => remark.Kind == RemarkKind.WillNotWork).Text,
            StringComparison.Ordinal);

    [Fact]
    public void Traefik_of_k3s_goes_with_its_release_and_its_ingresses_get_the_class_hive()
    {
        ImportPlan plan = Plan($"{Traefik}\nnetworking.k8s.io/v1 Ingress shop/i | | spec: {{ingressClassName: traefik}}");

        Assert.Equal([Components.Traefik], plan.Replaced.Select(one => one.Component).Distinct());
        Assert.Equal("hive", $"{Assert.Single(plan.Objects).Spec["ingressClassName"]}");
    }

    [Theory]
    [InlineData("chart: traefik-27", 2)]
    [InlineData("app.kubernetes.io/name: traefik", 1)]
    [InlineData("app: other", 1)]
    public void Rule_that_admits_Traefik_gets_a_peer_if_it_does_not_name_the_Ingress(string label, int peers)
    {
        ImportPlan plan = Plan($"helm.cattle.io/v1 HelmChart kube-system/traefik | {Addon} traefik}}\n"
            + $"apps/v1 Deployment kube-system/traefik | {OfTraefik} | "
            + "spec: {template: {metadata: {labels: {chart: traefik-27, app.kubernetes.io/name: traefik}}}}\n"
            + "networking.k8s.io/v1 NetworkPolicy shop/p | | spec: {podSelector: {}, "
            + $"ingress: [{{from: [{{namespaceSelector: {{}}, podSelector: {{matchLabels: {{{label}}}}}}}]}}]}}");

        Assert.Equal(peers, Assert.Single(plan.Objects).Spec["ingress"]![0]!["from"]!.AsArray().Count);
        Assert.Equal(peers - 1, plan.Remarks.Count(remark => remark.Text.Contains("hive-ingress", StringComparison.Ordinal)));
    }

    [Fact]
    public void Release_that_only_contains_a_replaced_chart_keeps_its_record()
    {
        const string Release = "annotations: {meta.helm.sh/release-name: all, meta.helm.sh/release-namespace: shop}";

        ImportPlan plan = Plan($$"""
            apps/v1 Deployment shop/m | {{Release}}, labels: {helm.sh/chart: metrics-server-3.12.1}
            apps/v1 Deployment shop/web | {{Release}}
            v1 Secret shop/sh.helm.release.v1.all.v1 | labels: {owner: helm, name: all}
            """);

        Assert.Equal(["web", "sh.helm.release.v1.all.v1"], plan.Objects.Select(item => item.Name));
    }

    [Fact]
    public void Claim_keeps_the_name_local_path_that_no_class_has()
    {
        ImportPlan plan = Plan(string.Join('\n', LocalPath.Split('\n').Skip(2)), Renaming);
        Assert.Equal("local-path", $"{plan.Objects.Single(item => item.Kind == "PersistentVolumeClaim").Spec["storageClassName"]}");
    }

    [Fact]
    public void Claim_of_local_path_keeps_its_class_and_waits_for_the_command_of_the_report()
    {
        ImportPlan plan = Plan(LocalPath, Renaming);

        Assert.Equal(["StorageClass", "PersistentVolumeClaim", "StatefulSet"], plan.Objects.Select(item => item.Kind));
        (SavedObject kind, SavedObject claim) = (plan.Objects[0], plan.Objects[1]);
        Assert.Equal(("hive.io/local", null), ($"{kind.Json["provisioner"]}", kind.Annotation(LocalStorage.DefaultClassAnnotation)));
        Assert.Equal(("local-path", null), ($"{claim.Spec["storageClassName"]}", claim.Spec["volumeName"]));
        Assert.Equal("/var/lib/rancher/k3s/storage/pvc-1 on old-1", claim.Annotation("hive.io/awaiting-data"));
        const string load = "hive volume load data-db-0 -n shop --node new-1 -";
        Assert.Equal($"""
            Will run:
              shop (2 objects)
                StatefulSet db (waits for data)

            Waits for data. For each claim, stop its pods in the old cluster, and then run its command:
              PersistentVolumeClaim shop/data-db-0
                ssh old-1 sudo tar -C /var/lib/rancher/k3s/storage/pvc-1 --numeric-owner --xattrs -cf - . | {load}


            """, Report(plan));
    }

    [Theory]
    [InlineData("whenScaled")]
    [InlineData("whenDeleted")]
    public void Report_keeps_the_claims_of_a_StatefulSet_before_it_says_to_stop_the_pods(string rule)
    {
        string policy = $"persistentVolumeClaimRetentionPolicy: {{{rule}: Delete}}";
        string report = Report(Plan(LocalPath.Replace("volumeClaimTemplates", $"{policy}, volumeClaimTemplates", StringComparison.Ordinal)
            .Replace("local: {", "persistentVolumeReclaimPolicy: Delete, local: {", StringComparison.Ordinal)));

        string before = report[..report.IndexOf("stop its pods", StringComparison.Ordinal)];
        Assert.Matches($"kubectl patch statefulset db -n shop -p .*\"{rule}\":\"Retain\"", before);
        Assert.Matches("kubectl patch pv pvc-1 -p .*Retain", before);
    }

    [Fact]
    public void Released_volume_is_reported_and_not_given_to_a_claim_that_only_names_it()
    {
        ImportPlan plan = Plan(LocalPath.Replace("uid: data-db-0", "uid: former", StringComparison.Ordinal));

        Assert.Empty(plan.Awaited);
        Assert.Equal(["shop/data-db-0", "volume pvc-1"], plan.Account.LeftOut.Select(entry => entry.Subject));
        Assert.Contains("Save /var/lib/rancher/k3s/storage/pvc-1 on old-1", Report(plan), StringComparison.Ordinal);
    }

    [Fact]
    public void Path_that_a_shell_would_interpret_is_not_put_into_a_command() => Assert.Contains("-C FOLDER ",
        Assert.Single(Plan(LocalPath.Replace("k3s/storage", "$(x)", StringComparison.Ordinal)).Awaited).Command, StringComparison.Ordinal);

    [Fact]
    public void Claim_that_has_its_data_in_hive_does_not_wait_again() =>
        Assert.Empty(Plan(LocalPath, inHive: "v1 PersistentVolumeClaim shop/data-db-0").Awaited);

    [Theory]
    [InlineData("nfs: {server: nas, path: /db}")]
    [InlineData("csi: {driver: disk.test, volumeHandle: h}")]
    public void Shared_volume_is_retained_and_its_claim_waits_for_a_release(string source)
    {
        ImportPlan plan = Plan($$"""
            v1 PersistentVolume v | | spec: { {{Capacity}}, persistentVolumeReclaimPolicy: Delete, {{source}} }
            v1 PersistentVolumeClaim shop/data-db-0 | | spec: { {{Size}}, volumeName: v}
            """);

        Assert.Equal("Retain", $"{plan.Objects[0].Spec["persistentVolumeReclaimPolicy"]}");
        Assert.Equal("v", $"{plan.Objects[1].Spec["volumeName"]}");
        Assert.NotNull(plan.Objects[1].Annotation("hive.io/awaiting-data"));
        Assert.Equal("hive volume load data-db-0 -n shop --empty", Assert.Single(plan.Awaited).Command);
    }

    [Fact]
    public void Skipped_namespace_takes_its_volumes_with_it() =>
        Assert.Equal(["local-path"], Plan(LocalPath, new ImportChoices { SkippedNamespaces = ["shop"] }).Objects.Select(item => item.Name));

    [Theory]
    [InlineData("nodeName: old-1")]
    [InlineData("nodeSelector: {kubernetes.io/hostname: old-1}")]
    [InlineData($"affinity: {{nodeAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: {OnOldNode}}}}}")]
    public void Workload_for_an_old_node_runs_only_if_the_node_is_renamed(string place)
    {
        string pods = Pods.Replace("containers:", place + ", containers:", StringComparison.Ordinal);
        string line = $"apps/v1 Deployment shop/web | | spec: {{{pods}}}";

        Assert.Contains("--node OLD=NEW", Assert.Single(Plan(line).Remarks).Text, StringComparison.Ordinal);
        Assert.Empty(Plan(line, Renaming).Remarks);
    }

    [Theory]
    [InlineData("false", "v1 Node n", "true", "true")]
    [InlineData("true", "v1 Node n", "true", null)]
    [InlineData("false", "batch/v1 CronJob shop/c", "false", null)]
    public void Only_a_cron_job_that_would_begin_to_fire_is_suspended_and_marked(string before, string inHive, string after, string? mark)
    {
        string line = $"batch/v1 CronJob shop/c | | spec: {{suspend: {before}, jobTemplate: {{spec: {{{JobPods}}}}}}}";

        SavedObject copy = Plan(line, inHive: inHive).Objects.Single();

        Assert.Equal((after, mark), ($"{copy.Spec["suspend"]}", copy.Annotation(WorkloadRules.SuspendedMark)));
    }

    [Fact]
    public void Pod_for_linux_will_run_in_a_cluster_that_has_no_nodes_yet()
    {
        SavedObject[] pod = Read("v1 Pod shop/p | | spec: {containers: [{name: c, image: i}], nodeSelector: {kubernetes.io/os: linux}}");

        Assert.Empty(ImportRules.Plan(new ClusterContent(pod, []), new TargetFacts(), new ImportChoices()).Remarks);
    }

    [Fact]
    public void Job_that_still_runs_is_suspended() =>
        Assert.Equal("true", $"{Plan($"batch/v1 Job shop/j | | spec: {{{JobPods}}}").Objects.Single().Spec["suspend"]}");

    [Theory]
    [InlineData("10.43.0.7", 30001, null)]
    [InlineData("10.96.0.7", 30001, "another cluster address")]
    [InlineData("10.43.0.9", 30001, "another cluster address")]
    [InlineData("10.43.0.7", 30009, "another node port")]
    [InlineData("10.43.0.7", 8080, "another node port")]
    public void Report_says_which_services_get_other_addresses(string address, int port, string? change)
    {
        static string Service(string name, string address, int port) =>
            $"v1 Service shop/{name} | | spec: {{type: NodePort, clusterIP: {address}, clusterIPs: [{address}], "
            + $"ports: [{{port: 80, nodePort: {port}}}]}}";

        ImportPlan plan = Plan(Service("web", address, port), inHive: Service("other", "10.43.0.9", 30009));

        if (change is null) Assert.Empty(plan.Remarks);
        else Assert.Contains(change, Assert.Single(plan.Remarks).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Export_has_no_owners_no_finished_jobs_and_nothing_of_hive()
    {
        var (files, claims) = ExportRules.Of(Read($$$"""
            admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration hook
            apps/v1 Deployment shop/web | | spec: { {{{Pods}}} }, status: {replicas: 1}
            apps/v1 ReplicaSet shop/web-1 | {{{OwnedBy("apps/v1", "Deployment", "web")}}}
            batch/v1 Job shop/done | | {{{Finished}}}
            v1 Secret shop/password | {{{OwnedBy("a.test/v1", "Database", "db")}}}
            v1 Service shop/web | | spec: {clusterIP: 10.43.0.7, clusterIPs: [10.43.0.7], ipFamilies: [IPv4]}
            v1 PersistentVolume v | | spec: {csi: {driver: hive.io/local}}
            v1 PersistentVolumeClaim shop/data | | spec: {storageClassName: local, volumeName: v}
            storage.k8s.io/v1 StorageClass local | | provisioner: hive.io/local
            networking.k8s.io/v1 IngressClass hive | | spec: {controller: hive.io/ingress}
            networking.k8s.io/v1 Ingress shop/web | | spec: {ingressClassName: hive}
            v1 Namespace shop
            """), null);

        Assert.Equal(["Namespace", "Secret Service Ingress PersistentVolumeClaim Deployment", "ValidatingWebhookConfiguration"],
            ExportRules.Files.Select(file => string.Join(' ', files[file].Select(item => item.Kind))));
        Assert.DoesNotMatch("uid|owner|status|hive|local|10.43|volumeName",
            string.Concat(files.SelectMany(file => file).Select(item => item.Json)));
        Assert.Equal("data", Assert.Single(claims).Name);
    }
}
