using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Objects.Yaml;

namespace Hive.Control.Tests;

public sealed class GatewayStatusTests
{
    private const string Http = "protocol: HTTP, port: 80", Https = "protocol: HTTPS, port: 443, tls: {certificateRefs:";
    private const string Parent = "parentRefs: [{name: a}]", Login = "{filters: [{type: ExtensionRef}]}";
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public GatewayStatusTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(IngressAddressTests.Serving(1));
        Put("GatewayClass", $"controllerName: {GatewayApi.Controller}");
        Gateway($"{Http}, hostname: '*.a.test'");
    }

    [Fact]
    public void Class_names_a_missing_definition() =>
        Assert.Contains("the definition of gateways is missing", $"{StatusOf("GatewayClass").Node}", StringComparison.Ordinal);

    [Theory]
    [InlineData(Http, "Accepted ResolvedRefs Programmed", "Accepted Programmed")]
    [InlineData("protocol: HTTP, port: 8000", "!PortUnavailable ResolvedRefs !Invalid", "!ListenersNotValid !Invalid")]
    [InlineData("protocol: TCP, port: 80", "!UnsupportedProtocol ResolvedRefs !Invalid", "!ListenersNotValid !Invalid")]
    [InlineData(Http + ", allowedRoutes: {kinds: [{kind: Other}]}", "Accepted !InvalidRouteKinds Programmed", "Accepted Programmed")]
    [InlineData(Https + " [{name: missing}]}", "Accepted !InvalidCertificateRef !Invalid", "Accepted !Invalid")]
    [InlineData(Https + " [{name: empty}]}", "Accepted !InvalidCertificateRef !Invalid", "Accepted !Invalid")]
    [InlineData(Https + " [{name: a, kind: Other}]}", "Accepted !InvalidCertificateRef !Invalid", "Accepted !Invalid")]
    [InlineData(Https + " [{name: a, namespace: other}]}", "Accepted !RefNotPermitted !Invalid", "Accepted !Invalid")]
    public void Listener_and_Gateway_have_the_reasons_of_the_specification(string listener, string ofListener, string ofGateway)
    {
        _cluster.Put(new Secret { Metadata = new() { Namespace = "default", Name = "empty" } });
        Gateway(listener);
        SpecReader status = StatusOf("Gateway");
        Assert.Equal((ofListener, ofGateway), (Reasons(status.Items("listeners").Single()), Reasons(status)));
    }

    [Theory]
    [InlineData(Parent, "Accepted ResolvedRefs", 1)]
    [InlineData("parentRefs: [{name: a, sectionName: other}]", "!NoMatchingParent ResolvedRefs", 0)]
    [InlineData("parentRefs: [{name: a, port: 81}]", "!NoMatchingParent ResolvedRefs", 0)]
    [InlineData(Parent + ", hostnames: [b.test]", "!NoMatchingListenerHostname ResolvedRefs", 0)]
    [InlineData(Parent + ", rules: [{backendRefs: [{name: missing, port: 80}]}]", "Accepted !BackendNotFound", 1)]
    [InlineData(Parent + ", rules: [{backendRefs: [{name: a, kind: Other}]}]", "Accepted !InvalidKind", 1)]
    [InlineData(Parent + ", rules: [{backendRefs: [{name: missing, namespace: other}]}]", "Accepted !RefNotPermitted", 1)]
    [InlineData(Parent + $", rules: [{Login}]", "!UnsupportedValue ResolvedRefs", 1)]
    [InlineData(Parent + $", rules: [{{}}, {Login}]", "Accepted ResolvedRefs UnsupportedValue", 1)]
    public void Route_has_the_reasons_of_the_specification(string spec, string reasons, int attached)
    {
        Put("HTTPRoute", spec);
        Assert.Equal(reasons, Reasons(StatusOf("HTTPRoute").Items("parents").Single()));
        Assert.Equal(attached, StatusOf("Gateway").Items("listeners").Single().Number("attachedRoutes"));
    }

    [Fact]
    public void Route_of_a_refused_listener_is_not_accepted()
    {
        Gateway("protocol: HTTP, port: 8000");
        Put("HTTPRoute", Parent);
        Assert.Equal("!NotAllowedByListeners ResolvedRefs", Reasons(StatusOf("HTTPRoute").Items("parents").Single()));
    }

    [Fact]
    public void Gateway_is_programmed_only_while_a_node_serves()
    {
        Assert.Equal("192.168.1.1", StatusOf("Gateway").Items("addresses").Single().Text("value"));
        _drones.Lose("n1");
        Assert.Equal("Accepted !Pending", Reasons(StatusOf("Gateway")));
    }

    [Fact]
    public void Only_the_status_of_other_controllers_stays_when_the_Gateway_becomes_theirs()
    {
        IEnumerable<string> Controllers() => StatusOf("HTTPRoute").Items("parents").Select(parent => parent.Text("controllerName")!);
        Put("HTTPRoute", Parent, status: "parents: [{controllerName: other.test/mesh}]");
        Assert.Equal(["other.test/mesh", GatewayApi.Controller], Controllers());

        Put("Gateway", $"gatewayClassName: other, listeners: [{{name: a, {Http}}}]");
        Assert.Equal(["other.test/mesh"], Controllers());
        Assert.False(StatusOf("Gateway").Has("conditions"));
    }

    [Fact]
    public void Route_that_the_last_release_served_without_its_protection_stays_open_until_it_asks_for_another()
    {
        const string Plugin = "konghq.com/plugins: key-auth";
        string ReasonsOf(string name) => Reasons(StatusOf("HTTPRoute", name).Items("parents").Single());

        _cluster.Settle();
        Put("HTTPRoute", Parent, annotations: Plugin);
        _cluster.Change<Service>(IngressState.Namespace, IngressState.ServiceName, service =>
        {
            IngressState ofLastRelease = IngressState.Of(service) with { Tolerated = null };
            return service with { Metadata = service.Metadata with { Annotations = ofLastRelease.WriteTo(service.Metadata.Annotations) } };
        });
        Assert.Equal("Accepted ResolvedRefs UnsupportedValue", ReasonsOf("a"));

        Put("HTTPRoute", Parent, name: "new", annotations: Plugin);
        Assert.Equal("!UnsupportedValue ResolvedRefs", ReasonsOf("new"));
        Assert.Equal("Accepted ResolvedRefs UnsupportedValue", ReasonsOf("a"));

        Put("HTTPRoute", Parent, annotations: $"{Plugin}, nginx.ingress.kubernetes.io/auth-url: 'http://login'");
        Assert.Equal("!UnsupportedValue ResolvedRefs", ReasonsOf("a"));
    }

    [Theory]
    [InlineData("addresses: [{value: 192.168.1.1}]", "Accepted !AddressNotUsable")]
    [InlineData("addresses: [{value: 192.168.1.201}]", "Accepted !Pending")]
    [InlineData("addresses: [{value: 192.168.1.201}, {value: 192.168.1.202}]", "!UnsupportedAddress !Invalid")]
    [InlineData("infrastructure: {labels: {pool: private}}", "!Invalid !Invalid")]
    [InlineData("addresses: [{type: IPAddress, value: ''}]", "!UnsupportedAddress !Invalid")]
    [InlineData("", "!Invalid !Invalid", "metallb.io/address-pool: lan-pool")]
    [InlineData("", "!Invalid !Invalid", "service.beta.kubernetes.io/aws-load-balancer-internal: 'true'")]
    public void Private_Gateway_without_a_usable_address_gets_none_of_the_shared_ones(string spec, string reasons, string annotations = "")
    {
        _cluster.Settle();
        Put("Gateway", $"gatewayClassName: a, listeners: [{{name: a, {Http}}}], {spec}", annotations: annotations);
        Assert.Equal(reasons, Reasons(StatusOf("Gateway")));
        Assert.Empty(StatusOf("Gateway").Items("addresses"));
    }

    [Fact]
    public void Each_of_a_thousand_routes_gets_its_status()
    {
        for (int i = 0; i < 1000; i++) Put("HTTPRoute", Parent, name: $"r{i}");
        Assert.Equal(1000, StatusOf("Gateway").Items("listeners").Single().Number("attachedRoutes"));
        Assert.Single(StatusOf("HTTPRoute", "r999").Items("parents"));
    }

    /// <summary>An exclamation mark shows a false condition.</summary>
    private static string Reasons(SpecReader status)
    {
        Assert.All(status.Items("conditions"), condition => Assert.Equal(7, condition.Number("observedGeneration")));
        return string.Join(' ', status.Items("conditions").Select(one => (one.Text("status") == "True" ? "" : "!") + one.Text("reason")));
    }

    private static ObjectKey KeyOf(string kind, string name) => kind == "GatewayClass"
        ? new(GatewayApi.Qualified(GatewayApi.Classes), "", name)
        : new(GatewayApi.Qualified($"{kind.ToLowerInvariant()}s"), "default", name);

    private void Gateway(string listener) => Put("Gateway", $"gatewayClassName: a, listeners: [{{name: a, {listener}}}]");

    private void Put(string kind, string spec, string status = "", string name = "a", string annotations = "")
    {
        ObjectKey key = KeyOf(kind, name);
        string yaml = $"{{apiVersion: {GatewayApi.Group}/v1, kind: {kind}, spec: {{{spec}}}, status: {{{status}}}, "
            + $"metadata: {{name: {name}, namespace: '{key.Namespace}', uid: {kind}-{name}, generation: 7, "
            + $"annotations: {{{annotations}}}}}}}";
        JsonNode json = YamlReader.Read(yaml, new YamlBounds(1000, 100, 1 << 20)).Documents.Single()!;
        _cluster.PutRaw(RegistryKeys.Of(key.Resource, key.Namespace, name), json.ToJsonString());
    }

    private SpecReader StatusOf(string kind, string name = "a")
    {
        _cluster.Settle();
        return new(_cluster.View.Find<CustomObject>(KeyOf(kind, name))!.Value["status"]);
    }
}
