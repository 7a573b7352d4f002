using Hive.Objects;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Diagnoses.Tests;

public sealed class GatewayTests
{
    private readonly World _world = new();

    public GatewayTests()
    {
        _world.Kinds = KindCatalog.BuiltIn.With(
            [KindOf("GatewayClass", GatewayApi.Classes), KindOf("Gateway", GatewayApi.Gateways), KindOf("HTTPRoute", GatewayApi.Routes)]);
        State("");
        _world.Put("{kind: GatewayClass, metadata: {name: hive}}");
        _world.Deploy("web", "a", status: "replicas: 1, readyReplicas: 1");
        _world.PodOf("web", "a");
        _world.Service("web", "web");
        Gateway("protocol: HTTP, port: 80");
        Route();
        _world.Pass(3600);
        Assert.Empty(_world.Why().Diagnoses);
    }

    [Fact]
    public void Missing_Service_is_told_once_and_only_to_readers_of_the_route()
    {
        Route(service: "wbe", condition: "{type: ResolvedRefs, status: 'False', message: Service wbe does not exist}");
        Expect("ingress-backend", "httproute/web");
        _world.Denied.Add(GatewayApi.Routes);
        Assert.Empty(_world.Why().Diagnoses);
    }

    [Fact]
    public void Missing_certificate_is_a_trouble_of_the_Gateway()
    {
        Gateway("protocol: HTTPS, port: 443, hostname: a.test, tls: {certificateRefs: [{name: tls}]}");
        Expect("ingress-certificate", "gateway/main");
    }

    [Fact]
    public void Missing_Gateway_has_its_change()
    {
        Route(parent: "mian");
        Assert.Equal(_world.Revision, Expect("gateway-parent", "httproute/web").Since?.Revision);
    }

    [Fact]
    public void Refused_rule_is_quoted()
    {
        Route(condition: "{type: PartiallyInvalid, status: 'True', message: no such filter}");
        Assert.Equal("no such filter", Expect("gateway-refused", "httproute/web").Cause);
    }

    [Fact]
    public void Failing_calls_are_a_trouble_of_the_route()
    {
        var calls = new FailingRoute("shop", "httproute/web", "/", "web", CallFailure.ServerError, 500, 9, 9, 20, true);
        var sight = new ReceivedSight("n1", _world.Now, NodeSight.Empty with { Routes = [calls] });
        Report report = Diagnoser.Examine(_world.View(sight), _world);
        Assert.Equal(("route-fails", "httproute/web"), report.Diagnoses.Select(one => (one.Rule, SubjectOf(one))).Single());
    }

    [Fact]
    public void Ingress_of_a_further_class_is_examined_as_served()
    {
        _world.Put("{kind: Ingress, metadata: {name: old, annotations: {nginx.ingress.kubernetes.io/auth-type: digest}}, "
            + "spec: {ingressClassName: nginx}}");
        Expect("ingress-refused", "ingress/old");
    }

    [Fact]
    public void Address_without_a_holder_is_a_trouble()
    {
        _world.Put("{kind: Node, metadata: {name: n2, annotations: {hive.io/ingress-ports: '80'}}, "
            + "status: {conditions: [{type: Ready, status: 'True'}]}}");
        State(", hive.io/address: 192.0.2.1");
        Expect("ingress-address", "service/hive-ingress");
    }

    [Theory]
    [InlineData(AddressFault.NoHolder, "", "no node answers for 192.0.2.1")]
    [InlineData(AddressFault.SeveralHolders, "n1, n2", "several nodes answer for 192.0.2.1: n1, n2")]
    [InlineData(AddressFault.Stranger, "02:00:00:00:00:09", "Its hardware address is 02:00:00:00:00:09")]
    public void Observed_fault_is_a_trouble_of_the_one_address_and_of_a_load_balancer(AddressFault fault, string text, string cause)
    {
        State(", hive.io/address: 192.0.2.1, hive.io/address-holders: n1");
        _world.Put("{kind: Service, metadata: {name: lb}, spec: {type: LoadBalancer}, "
            + "status: {loadBalancer: {ingress: [{ip: 192.0.2.2}]}}}");
        var seen = NodeSight.Empty with { Addresses = [new("192.0.2.1", fault, text), new("192.0.2.2", fault, text)] };

        Report report = Diagnoser.Examine(_world.View(new ReceivedSight("n1", _world.Now, seen)), _world);

        Assert.Contains(cause, report.Diagnoses.Single(one => one.Rule == "ingress-address").Cause, StringComparison.Ordinal);
        Assert.Equal("service/lb", SubjectOf(report.Diagnoses.Single(one => one.Rule == "load-balancer")));
    }

    [Fact]
    public void Gateway_that_names_an_address_and_is_still_served_on_all_is_a_trouble()
    {
        _world.Put("{kind: Gateway, metadata: {name: main, annotations: {metallb.io/loadBalancerIPs: 192.0.2.9}}, "
            + "spec: {gatewayClassName: hive, listeners: [{name: a, protocol: HTTP, port: 80}]}}");
        Expect("gateway-exposed", "gateway/main");
    }

    private static string SubjectOf(Diagnosis found) => $"{found.Subject}".Replace($".{GatewayApi.Group}", "", StringComparison.Ordinal);

    private static CustomKind KindOf(string kind, string plural)
    {
        string names = $$"""{"kind": "{{kind}}", "plural": "{{plural}}"}""";
        string definition = $$"""
            {"spec": {"group": "{{GatewayApi.Group}}", "scope": "{{(kind == "GatewayClass" ? "Cluster" : "Namespaced")}}",
               "names": {{names}},
               "versions": [{"name": "v1", "served": true, "storage": true,
                 "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true} } }]},
             "status": {"acceptedNames": {{names}}, "conditions": [{"type": "Established", "status": "True"}]} }
            """;
        return CustomKind.Of(HiveJson.Read<CustomResourceDefinition>(System.Text.Encoding.UTF8.GetBytes(definition)).Value!).Single();
    }

    private Diagnosis Expect(string rule, string subject)
    {
        Diagnosis found = _world.Later();
        Assert.Equal((rule, subject), (found.Rule, SubjectOf(found)));
        return found;
    }

    private void State(string more) => _world.Put("{kind: Service, metadata: {name: hive-ingress, namespace: kube-system, "
        + $"annotations: {{hive.io/gateway-classes: hive, hive.io/ingress-classes: nginx{more}}}}}}}");

    private void Gateway(string listener) =>
        _world.Put($"{{kind: Gateway, metadata: {{name: main}}, spec: {{gatewayClassName: hive, listeners: [{{name: a, {listener}}}]}}}}");

    private void Route(string parent = "main", string service = "web", string condition = "") => _world.Put(
        "{kind: HTTPRoute, metadata: {name: web}, "
        + $"status: {{parents: [{{controllerName: hive.io/gateway, conditions: [{condition}]}}]}}, "
        + $"spec: {{parentRefs: [{{name: {parent}}}], rules: [{{backendRefs: [{{name: {service}, port: 80}}]}}]}}}}");
}
