using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Objects;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>One pod behind a Service and an Ingress, on the first of two machines.</summary>
public sealed class NetworkTests
{
    private const string Served = "ingressClassName: hive,", Tls = Served + " tls: [{hosts: [shop.test], secretName: tls}],";
    private const string InSystem = "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}";
    private const string Name = "app.kubernetes.io/name", Plain = "containers: [{name: main, image: 'web:1'}]";
    private readonly World _world = new();
    private NodeSight? _sight;
    private string _witness = "n1";

    public NetworkTests()
    {
        foreach (int n in Enumerable.Range(1, 2))
        {
            _world.Put($"{{kind: Node, metadata: {{name: n{n}, annotations: {{hive.io/ingress-ports: '80'}}}}, "
                + $"spec: {{podCIDR: 10.42.{n}.0/24}}, "
                + $"status: {{addresses: [{{type: InternalIP, address: 10.0.0.{n}}}], conditions: [{{type: Ready, status: 'True'}}]}}}}");
        }
        _world.Deploy("web", "a", Plain, status: "replicas: 1, readyReplicas: 1");
        _world.PodOf("web", "a", Plain);
        _world.Service("web", "web");
        Route();
        _world.Pass(3600);
    }

    [Theory]
    [InlineData(-1, "shop.test", true, "expired on 2025-12-31")]
    [InlineData(100, "shop.test", true, "is not valid before")]
    [InlineData(60, "other.test", true, "is not valid for shop.test")]
    [InlineData(60, "shop.test", false, "key in tls.key that fits")]
    public void Bad_certificate_is_a_failure_with_its_change(int daysLeft, string host, bool fits, string cause)
    {
        Certificate(60, "*.test");
        Route(Tls);
        Assert.Empty(Later());
        Certificate(daysLeft, host, fits);
        Expect("ingress-certificate", cause);
    }

    [Theory]
    [InlineData("hosts: ['*.test'],")]
    [InlineData("")]
    public void Certificate_must_name_a_host_that_gets_it_by_a_wildcard_or_as_the_default(string hosts)
    {
        Certificate(60, "shop.test");
        Route($"{Served} tls: [{{{hosts} secretName: tls}}],");
        Assert.Empty(Later());
        Certificate(60, "other.test");
        Expect("ingress-certificate", "is not valid for shop.test");
    }

    [Fact]
    public void Host_that_gets_the_default_certificate_of_an_older_Ingress_is_named()
    {
        _world.Delete(Route());
        Certificate(60, "other.test");
        _world.Put($"{{kind: Ingress, metadata: {{name: older}}, spec: {{{Served} tls: [{{secretName: tls}}]}}}}");
        Route($"{Served} tls: [{{secretName: tls}}],");
        Expect("ingress-certificate", "shop.test gets the certificate of another Ingress", isBlamed: false);
    }

    [Fact]
    public void Missing_host_does_not_hide_the_expiry_for_the_others()
    {
        Certificate(5, "shop.test");
        _world.Put($"{{kind: Ingress, metadata: {{name: web}}, spec: {{{Served} tls: [{{secretName: tls}}], "
            + "rules: [{host: shop.test}, {host: new.test}]}}");

        Assert.Equal(["ingress-certificate", "ingress-expiry"], Later().Select(one => one.Rule));
    }

    [Fact]
    public void Certificate_that_grows_old_warns_first_and_blames_nobody()
    {
        Certificate(5, "shop.test");
        Route(Tls);
        Expect("ingress-expiry", "expires on 2026-01-06", Severity.Warning, isBlamed: false);
        _world.Pass(6 * 86_400);
        Assert.Null(Expect("ingress-certificate", "expired on", isBlamed: false).Since);
    }

    [Theory]
    [InlineData(OrderPhase.Failing, false, "certificate-order", Severity.Failure)]
    [InlineData(OrderPhase.Failing, true, "certificate-order", Severity.Warning)]
    [InlineData(OrderPhase.Waiting, false, "certificate-waits", Severity.Failure)]
    public void Order_explains_a_missing_or_old_certificate(OrderPhase phase, bool isServed, string rule, Severity severity)
    {
        byte[] status = Encoding.UTF8.GetBytes(new OrderStatus(phase, "the authority says: no", "Wait.", isServed, _world.Now).ToText());
        _world.Put($"{{kind: Secret, metadata: {{namespace: kube-system, name: {AcmeSecrets.Challenges}}}}}");
        _world.Put($"{{kind: Secret, metadata: {{namespace: kube-system, name: {AcmeSecrets.RecordOf("shop", "tls")}}}, "
            + $"data: {{status: {Convert.ToBase64String(status)}}}}}");
        if (isServed) Certificate(5, "shop.test");
        Route(Tls);
        var alert = Alerts.Alert.Of(Expect(rule, "the authority says: no", severity, isBlamed: false));
        Assert.Equal(("the authority says: no", isServed), (alert.Cause, alert.Topic.HasDeadline));
    }

    [Fact]
    public void Near_limit_of_the_authority_is_a_warning()
    {
        PutAcme(AcmeSecrets.RecordOf("shop", "tls"), OrderStatus.WarningKey, "three of five");
        Certificate(60, "shop.test");
        Route(Tls);
        Expect("certificate-limit", "three of five", Severity.Warning, isBlamed: false);
    }

    [Fact]
    public void Only_an_administrator_learns_who_holds_a_host()
    {
        var status = new OrderStatus(OrderPhase.Waiting, "another namespace holds it", "", Since: _world.Now);
        PutAcme(AcmeSecrets.RecordOf("shop", "tls"), OrderStatus.Key, status.ToText());
        PutAcme(AcmeSecrets.Hosts, HostHolds.Key, $"shop.test staging {_world.Now.ToUnixTimeSeconds()}");
        _world.Settings = _world.Settings.With(AcmeSettings.Hosts, "a.test=a");
        Route(Tls);
        Assert.Matches("staging holds shop.test for another 6 days.*acmeHosts '?a.test=a,shop.test=shop",
            string.Concat(Assert.Single(Later()).Evidence));
        _world.Denied.Add("secrets");
        Assert.DoesNotContain("staging", $"{Assert.Single(Later()).ToJson()}", StringComparison.Ordinal);
    }

    [Fact]
    public void Deleted_passwords_are_named()
    {
        HiveObject users = _world.Put("{kind: Secret, metadata: {name: users}, data: {auth: YTpi}}");
        Route(annotations: "nginx.ingress.kubernetes.io/auth-type: basic, nginx.ingress.kubernetes.io/auth-secret: users");
        Assert.Empty(Later());
        _world.Delete(users);
        Expect("ingress-passwords", "Secret users does not exist");
    }

    [Theory]
    [InlineData("", "kubernetes.io/ingress.class: traefik", Severity.Failure)]
    [InlineData("", "", Severity.Failure)]
    [InlineData("ingressClassName: known,", "", Severity.Warning)]
    public void Ingress_without_a_controller_is_named(string spec, string annotations, Severity severity)
    {
        _world.Put("{kind: IngressClass, metadata: {name: known}, spec: {controller: a.io/b}}");
        Route(spec, annotations);
        Expect("ingress-class", "Hive's class is hive", severity);
    }

    [Theory]
    [InlineData("api", Severity.Failure)]
    [InlineData("web", Severity.Warning)]
    public void Newer_Ingress_learns_who_has_its_route(string service, Severity severity)
    {
        _world.Service("api", "web");
        Route(name: "again", service: service);
        Assert.Equal("again", Expect("ingress-conflict", "ingress/web is older", severity).Subject.Name);
    }

    [Fact]
    public void ExternalName_is_a_backend()
    {
        _world.Put("{kind: Service, metadata: {name: web}, spec: {type: ExternalName, externalName: a.test}}");
        Assert.Empty(Later());
    }

    [Theory]
    [InlineData("ingress-port", "it has 80/UDP", "selector: {app: web}, ports: [{port: 80, targetPort: 8080, protocol: UDP}]")]
    public void Service_that_the_Ingress_cannot_use_is_named(string rule, string cause, string spec)
    {
        _world.Put($"{{kind: Service, metadata: {{name: web}}, spec: {{{spec}}}}}");
        Expect(rule, cause);
    }

    [Fact]
    public void Refused_annotation_has_its_change()
    {
        Route(annotations: "nginx.ingress.kubernetes.io/auth-type: digest");
        Expect("ingress-refused", "auth-type");
    }

    [Fact]
    public void Refused_port_has_its_change()
    {
        _world.Service("web", "web", "80");
        Assert.Empty(Later());
        See(new PodPorts("shop", "web-a-0", [8080], [], [80]));
        Expect("target-port", "connections to port 80 are refused; deployment/web listens on 8080");
    }

    [Fact]
    public void Rollback_of_a_workload_is_not_blamed_for_the_port_of_its_old_pod()
    {
        const string Whole = "replicas: 1, readyReplicas: 1";
        _world.Deploy("web", "a", "containers: [{name: main, image: 'web:2'}]", status: Whole);
        See(new PodPorts("shop", "web-a-0", [9000], [], [8080]));
        Expect("target-port", "listens on 9000");
        _world.Deploy("web", "a", Plain, status: Whole);
        Assert.Null(Expect("target-port", "listens on 9000", isBlamed: false).Since);
    }

    [Fact]
    public void New_pod_has_time_to_listen()
    {
        _world.PodOf("web", "a", Plain, number: 1);
        See(new("shop", "web-a-0", [8080], [], []), new("shop", "web-a-1", [], [], [8080]));
        Assert.Empty(Later());
        _world.Pass(120);
        Assert.EndsWith("at 1 of 2 pods", Expect("target-port", "on no port", isBlamed: false).Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Second_workload_behind_a_Service_is_named()
    {
        _world.Put($"{{kind: Pod, metadata: {{name: worker, labels: {{app: web}}}}, spec: {{nodeName: n1}}, status: {{{World.Ready}}}}}");
        See(new("shop", "web-a-0", [8080], [], []), new("shop", "worker", [], [], [8080]));
        Expect("second-workload", "also matches pod/worker");
    }

    [Fact]
    public void Undeclared_port_is_a_warning_until_a_drone_sees_it_open()
    {
        _world.PodOf("web", "a", "containers: [{name: main, ports: [{containerPort: 9100}]}]");
        Expect("target-port", "which have 9100", Severity.Warning, isBlamed: false);
        See(new PodPorts("shop", "web-a-0", [8080, 9100], [], []));
        Assert.Empty(Later());
    }

    [Fact]
    public void Policy_that_stops_DNS_is_the_cause_of_a_failing_probe()
    {
        const string Probed = "containers: [{name: main, readinessProbe: {exec: {command: [lookup]}}}]";
        string started = _world.Stamp;
        _world.PodOf("web", "a", Probed, _world.Running(isReady: true));
        _world.Pass(600);
        _world.Put("{kind: NetworkPolicy, metadata: {name: p}, spec: {podSelector: {}, policyTypes: [Egress]}}");
        string unready = _world.Running(isReady: false);
        _world.PodOf("web", "a", Probed, unready.Replace($"startedAt: {_world.Stamp}", $"startedAt: {started}", StringComparison.Ordinal));
        _world.Warn("web-a-0", "Unhealthy", "Readiness probe failed: no such host");
        Diagnosis found = Expect("readiness-probe", "NetworkPolicy p does not let it ask DNS", isBlamed: false);
        Assert.StartsWith("Allow DNS", found.Remedy, StringComparison.Ordinal);
        Assert.Equal(_world.Revision - 1, found.Since?.Revision);
    }

    [Theory]
    [InlineData("podSelector: {}", false)]
    [InlineData("namespaceSelector: {}", true)]
    [InlineData(InSystem, true)]
    [InlineData(InSystem + ", podSelector: {matchLabels: {" + Name + ": hive-ingress}}", true)]
    [InlineData(InSystem + ", podSelector: {matchLabels: {" + Name + ": traefik}}", true)]
    [InlineData(InSystem + ", podSelector: {matchLabels: {k8s-app: metrics}}", false)]
    [InlineData(InSystem + ", podSelector: {matchExpressions: [{key: " + Name + ", operator: NotIn, values: [hive-ingress]}]}", false)]
    [InlineData("podSelector: {matchLabels: {" + Name + ": traefik}}", false)]
    [InlineData("namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}", true)]
    [InlineData("namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}]}",
        false)]
    [InlineData("ipBlock: {cidr: 10.42.0.0/16}", true)]
    [InlineData("ipBlock: {cidr: 10.0.0.0/24}", true)]
    [InlineData("ipBlock: {cidr: 10.0.0.0/24, except: [10.0.0.2/32]}", false)]
    public void Policy_must_admit_the_Ingress_of_every_node(string peer, bool admits)
    {
        Admit(peer);
        if (admits) Assert.Empty(Later());
        else Assert.EndsWith("only from n1", Expect("ingress-policy", "on port 8080").Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Plan_says_what_a_policy_would_cut_off()
    {
        World before = new NetworkTests()._world;
        Admit("podSelector: {}");
        Assert.Equal("would be reached by the Ingress only from n1", CausedSince(before).Summary);
    }

    [Fact]
    public void Plan_says_that_a_policy_closes_all_nodes_if_policies_bind_the_Ingress()
    {
        World before = new NetworkTests()._world;
        _world.Put("{kind: NetworkPolicy, metadata: {name: p, annotations: {hive.io/binds-ingress: 'true'}}, spec: {podSelector: {}}}");
        Assert.Equal("would not be reached by the Ingress of any node", CausedSince(before).Summary);
    }

    [Fact]
    public void Plan_names_a_warning_that_becomes_a_failure()
    {
        var before = new NetworkTests();
        before.Admit("podSelector: {}");
        before._world.Put($"{{kind: Pod, metadata: {{name: second, labels: {{app: web, pod-template-hash: a}}, "
            + $"{World.Owner("ReplicaSet", "web-a")}}}, spec: {{nodeName: n2, {Plain}}}, status: {{{World.Ready}}}}}");
        before.Expect("ingress-policy", "own node", Severity.Warning, isBlamed: false);
        Admit("podSelector: {}");
        Assert.Equal(Severity.Failure, CausedSince(before._world).Severity);
    }

    [Fact]
    public void Plan_names_a_route_that_another_namespace_has()
    {
        _world.Put("{kind: Namespace, metadata: {name: late}}");
        _world.Put("{kind: Service, metadata: {name: web, namespace: late}, spec: {ports: [{port: 80}]}}");
        Route(name: "again, namespace: late");
        Assert.Equal("an Ingress of another namespace is older and has the route shop.test/", CausedSince(new NetworkTests()._world).Cause);
    }

    [Fact]
    public void Policy_that_stops_the_Ingress_is_found_without_the_right_to_nodes()
    {
        _world.Denied.Add("nodes");
        Admit("podSelector: {}");
        Assert.DoesNotContain("n2", $"{Expect("ingress-policy", "only from n1").ToJson()}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.0.0.0/24", false, true)]
    [InlineData("10.0.0.0/24", true, false)]
    [InlineData("10.42.0.0/16", false, false)]
    [InlineData("10.42.0.0/16", true, true)]
    public void Node_calls_through_a_tunnel_from_the_range_of_its_pods(string range, bool hasTunnel, bool isAdmitted)
    {
        _world.Delete(Route());
        _world.Put("{kind: Service, metadata: {name: web}, spec: {type: NodePort, selector: {app: web}, ports: [{port: 8080}]}}");
        Admit($"ipBlock: {{cidr: {range}}}");
        (_witness, _sight) = ("n2", NodeSight.Empty with { Tunnels = hasTunnel ? ["n1"] : [] });
        Assert.Equal(isAdmitted ? [] : ["outside-policy"], Later().Select(one => one.Rule));
    }

    [Fact]
    public void Wrong_port_of_a_Service_is_not_blamed_on_its_policy()
    {
        _world.Delete(Route());
        _world.Put("{kind: NetworkPolicy, metadata: {name: p}, spec: {podSelector: {}, ingress: [{ports: [{port: 8080}]}]}}");
        _world.Service("web", "web", "80");
        See(new PodPorts("shop", "web-a-0", [8080], [], [80]));
        Expect("target-port", "listens on 8080");
    }

    [Theory]
    [InlineData("namespaceSelector: {}", "Local", "no address outside")]
    [InlineData("ipBlock: {cidr: 192.0.2.0/24}", "Cluster", "that other nodes pass on")]
    [InlineData("ipBlock: {cidr: 192.0.2.0/24}", "Local", null)]
    [InlineData("ipBlock: {cidr: 0.0.0.0/0}", "Cluster", null)]
    public void Policy_must_admit_the_callers_of_a_node_port(string peer, string traffic, string? cause)
    {
        _world.Delete(Route());
        _world.Put($"{{kind: Service, metadata: {{name: web}}, spec: {{type: NodePort, externalTrafficPolicy: {traffic}, "
            + "selector: {app: web}, ports: [{port: 8080}]}}");
        Admit(peer);
        if (cause is null) Assert.Empty(Later());
        else Expect("outside-policy", cause);
    }

    [Fact]
    public void No_policy_cuts_a_webhook_off()
    {
        _world.Delete(Route());
        Admit("podSelector: {matchLabels: {app: none}}");
        Assert.Single(Later());
        _world.Put("{kind: ValidatingWebhookConfiguration, metadata: {name: w}, "
            + "webhooks: [{name: a.io, clientConfig: {service: {namespace: shop, name: web}}}]}");
        Assert.Empty(Later());
    }

    [Fact]
    public void Failing_calls_are_shown_only_to_readers_of_the_Ingress()
    {
        Fail(CallFailure.ServerError, 500);
        Assert.Contains("9 of 10 calls of shop.test/ failed with 500 on n1", Expect("route-fails", "answer 500", isBlamed: false).Evidence);
        _world.Denied.Add("nodes");
        Assert.Contains("9 of 10 calls of shop.test/ failed with 500 on 1 node", Assert.Single(Later()).Evidence);
        _world.Denied.Add("ingresses");
        Assert.Empty(Later());
    }

    [Theory]
    [InlineData(18, true)]
    [InlineData(600, false)]
    public void Change_after_the_first_failed_calls_has_no_undo(int secondsFailing, bool isOffered)
    {
        _world.Service("web", "other");
        _world.Pass(20);
        FailingRoute route = new("shop", "web", "shop.test/", "web", CallFailure.ServerError, 500, 9, 10, secondsFailing, HasWorked: true);
        _sight = NodeSight.Empty with { Routes = [route] };

        Assert.Equal(isOffered, Assert.Single(Later()).Undo is not null);
    }

    [Fact]
    public void Silent_node_is_told_without_its_name_to_an_editor()
    {
        _world.Denied.Add("nodes");
        Assert.Contains("on some nodes is unknown", _world.Why().Note, StringComparison.Ordinal);
    }

    [Fact]
    public void Deleted_Ingress_that_is_still_called_has_its_undo()
    {
        _world.Delete(Route());
        Fail(CallFailure.NoRoute, 404);
        Assert.StartsWith("hive undelete", $"{Expect("route-fails", "was deleted").Undo?.Command}", StringComparison.Ordinal);
    }

    [Fact]
    public void Undelete_of_a_new_workload_is_not_blamed_for_the_last_failed_calls()
    {
        const string Second = "{kind: Deployment, metadata: {name: second}, spec: {template: {metadata: {labels: {app: web}}}}, "
            + "status: {readyReplicas: 1}}";
        _world.Delete(_world.Put(Second));
        _world.Pass(60);
        _world.Put(Second);
        Fail(CallFailure.ServerError, 500);
        Assert.Contains(Assert.Single(Later()).Evidence, line => line.Contains("taken back 20 s ago", StringComparison.Ordinal));
    }

    [Fact]
    public void Rejected_calls_are_a_trouble_only_after_a_change()
    {
        Fail(CallFailure.Rejected, 403);
        Assert.Empty(Later());
        Route(annotations: "nginx.ingress.kubernetes.io/whitelist-source-range: 192.0.2.0/24");
        Expect("route-fails", "now get 403");
    }

    [Fact]
    public void Reported_flaw_ends_with_its_repair_before_the_next_report()
    {
        Route(Tls);
        Certificate(-1, "shop.test");
        _sight = NodeSight.Empty with { Flaws = [new("shop", "web", FlawKind.CertificateUnusable, "tls", "it has expired")] };
        Expect("ingress-certificate", "it has expired");
        Certificate(60, "shop.test");
        Assert.Empty(Why().Diagnoses);
    }

    [Fact]
    public void Queen_does_not_overrule_a_drone_about_the_same_Secret()
    {
        HiveObject ingress = Route(Tls);
        Certificate(60, "shop.test");
        var flaw = new IngressFlaw("shop", "web", FlawKind.CertificateUnusable, "tls", "it has no key")
        {
            Content = IngressCertificate.ContentOf((Secret)_world.Find(KindOf<Secret>.Definition, "shop", "tls")!),
            Generation = ingress.Metadata.Generation,
        };
        _sight = NodeSight.Empty with { Flaws = [flaw] };
        Expect("ingress-certificate", "it has no key");
        Certificate(61, "shop.test");
        Assert.Empty(Why().Diagnoses);
    }

    [Fact]
    public void Placeholder_for_tls_without_a_Secret_is_a_failure()
    {
        Route(Served + " tls: [{hosts: [shop.test]}],");
        _sight = NodeSight.Empty with { Flaws = [new("shop", "web", FlawKind.CertificateNotShown, "", "a placeholder")] };
        Assert.Contains("secretName", Expect("ingress-certificate", "a placeholder").Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FlawKind.CertificateBorrowed, Severity.Warning)]
    [InlineData(FlawKind.CertificateNotShown, Severity.Failure)]
    public void Handshake_decides_the_weight_of_a_missing_Secret(FlawKind seen, Severity severity)
    {
        Route(Tls);
        _sight = NodeSight.Empty with { Flaws = [new("shop", "web", seen, "tls", "")] };
        Expect("ingress-certificate", "does not exist", severity);
    }

    [Fact]
    public void Annotation_of_a_missing_cert_manager_is_named_at_once()
    {
        Route(Tls, "cert-manager.io/cluster-issuer: main", name: "new");
        Assert.Contains(Later(), one => one.Cause.Contains("cluster-issuer leaves it to cert-manager", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, "node/n2", "on n2, port 443 is taken")]
    [InlineData(false, "ingress/web", "port 443 is taken")]
    public void Lost_port_names_its_node_to_those_who_may_read_it(bool seesNodes, string subject, string cause)
    {
        if (!seesNodes) _world.Denied.Add("nodes");
        LosePort(openNow: "80");
        Diagnosis found = Expect("ingress-listener", cause, isBlamed: false);
        Assert.Equal((subject, cause), ($"{found.Subject}", found.Cause));
        Assert.Equal(cause, Assert.Single(_world.Why(Route()).Diagnoses).Cause);
    }

    [Fact]
    public void Fault_that_an_earlier_drone_has_left_behind_does_not_count()
    {
        LosePort(openNow: "80,443");
        Assert.Empty(Later());
    }

    [Fact]
    public void Reported_flaw_needs_no_right_to_the_Secret()
    {
        _world.Denied.Add("secrets");
        _sight = NodeSight.Empty with { Flaws = [new("shop", "web", FlawKind.CertificateUnusable, "tls", "it has expired")] };
        Expect("ingress-certificate", "it has expired", isBlamed: false);
        Assert.Contains("on n2 is unknown", Why().Note, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "static-pod")]
    [InlineData(false, "manifest-ignored")]
    public void Problem_of_a_manifest_is_a_warning(bool runs, string rule)
    {
        _sight = NodeSight.Empty with { Manifests = [new("a", runs, "wrong")] };
        Assert.Equal([(rule, Severity.Warning)], Later().Select(one => (one.Rule, one.Severity)));
    }

    [Fact]
    public void Full_report_keeps_room_for_each_namespace()
    {
        var flaw = new IngressFlaw("noisy", "i", FlawKind.RouteTaken, "", new string('x', 10_000));
        NodeSight cut = (NodeSight.Empty with { Flaws = [.. Enumerable.Repeat(flaw, 500), flaw with { Namespace = "shop" }] }).Bounded();
        Assert.Equal(NodeSight.MostItems, cut.Flaws.Count);
        Assert.Equal(NodeSight.LongestText, cut.Flaws.Single(one => one.Namespace == "shop").Text.Length);
    }

    [Fact]
    public void Flaw_that_a_full_report_lacks_is_still_found()
    {
        Route(Tls);
        Certificate(-1, "shop.test");
        _sight = NodeSight.Empty with { Flaws = [.. Enumerable.Repeat(new IngressFlaw("shop", "i", FlawKind.RouteTaken, "", ""), 40)] };
        Expect("ingress-certificate", "expired");
        _world.Denied.Add("secrets");
        Assert.Equal(Health.Unknown, Why().Verdict);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(40, true)]
    public void Namespace_that_got_no_turn_in_a_full_report_is_unexamined(int others, bool isUnexamined)
    {
        FailingRoute RouteOf(int number) => new($"other-{number % others}", "i", "/", "", CallFailure.ServerError, 500, 9, 10, 18, true);
        _sight = NodeSight.Empty with { Routes = [.. Enumerable.Range(0, 40).Select(RouteOf)] };
        Assert.Equal(isUnexamined, Why().Unexamined!.Contains("shop"));
    }

    private Diagnosis CausedSince(World before) =>
        Assert.Single(Diagnoser.Caused(new(before, before.Now) { IsPlan = true }, new(_world, _world.Now) { IsPlan = true }));

    private Report Why() => Diagnoser.Examine(_world.View(_sight is null ? [] : [new(_witness, _world.Now, _sight.Bounded())]), _world);

    private IReadOnlyList<Diagnosis> Later()
    {
        _world.Pass(20);
        Report report = Why();
        Assert.False(report.IsCut, report.Note);
        return report.Diagnoses;
    }

    /// <param name="isBlamed">The last change must be named.</param>
    private Diagnosis Expect(string rule, string cause, Severity severity = Severity.Failure, bool isBlamed = true)
    {
        Diagnosis found = Assert.Single(Later());
        Assert.Equal((rule, severity), (found.Rule, found.Severity));
        Assert.Contains(cause, found.Cause, StringComparison.Ordinal);
        if (isBlamed) Assert.Equal(_world.Revision, found.Since?.Revision);
        return found;
    }

    private void PutAcme(string name, string key, string text)
    {
        string data = Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
        _world.Put($"{{kind: Secret, metadata: {{namespace: kube-system, name: {AcmeSecrets.Challenges}}}}}");
        _world.Put($"{{kind: Secret, metadata: {{namespace: kube-system, name: {name}}}, data: {{{key}: {data}}}}}");
    }

    private void LosePort(string openNow) => _world.Put(
        $"{{kind: Node, metadata: {{name: n2, annotations: {{hive.io/ingress-ports: '{openNow}', "
        + "hive.io/ingress-fault: 'open [80]: port 443 is taken'}}, status: {conditions: [{type: Ready, status: 'True'}]}}");

    private void See(params PodPorts[] pods) => _sight = NodeSight.Empty with { Pods = pods };

    private void Fail(CallFailure kind, int code) =>
        _sight = NodeSight.Empty with { Routes = [new("shop", "web", "shop.test/", "web", kind, code, 9, 10, 18, HasWorked: true)] };

    private void Admit(string peer) =>
        _world.Put($"{{kind: NetworkPolicy, metadata: {{name: p}}, spec: {{podSelector: {{}}, ingress: [{{from: [{{{peer}}}]}}]}}}}");

    private HiveObject Route(string spec = Served, string annotations = "", string name = "web", string service = "web") => _world.Put(
        $"{{kind: Ingress, metadata: {{name: {name}, annotations: {{{annotations}}}}}, spec: {{{spec} rules: [{{host: shop.test, http: "
        + $"{{paths: [{{path: /, pathType: Prefix, backend: {{service: {{name: {service}, port: {{number: 80}}}}}}}}]}}}}]}}}}");

    private void Certificate(int daysLeft, string host, bool fits = true)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256), other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 made = request.CreateSelfSigned(_world.Now.AddDays(daysLeft - 90), _world.Now.AddDays(daysLeft));
        static string Encoded(string pem) => Convert.ToBase64String(Encoding.ASCII.GetBytes(pem));

        _world.Put($"{{kind: Secret, metadata: {{name: tls}}, data: {{tls.crt: {Encoded(made.ExportCertificatePem())}, "
            + $"tls.key: {Encoded((fits ? key : other).ExportPkcs8PrivateKeyPem())}}}}}");
    }
}
