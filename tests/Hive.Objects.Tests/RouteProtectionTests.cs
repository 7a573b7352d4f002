using System.Net;
using Hive.Objects.Yaml;
using Xunit;

namespace Hive.Objects.Tests;

public sealed class RouteProtectionTests
{
    private const string Range = "nginx.ingress.kubernetes.io/whitelist-source-range";
    private const string Listeners = "listeners: [{protocol: HTTP, port: 80}]";

    private static readonly IngressState State = new() { GatewayClasses = ["hive"], Tolerated = [] };

    [Fact]
    public void Long_selector_closes_only_its_own_namespace()
    {
        PolicyEntry huge = new("a", "SecurityPolicy", "1", new string('x', 5000)), small = new("b", "SecurityPolicy", "1");
        (string Namespace, PolicyEntry Entry)[] entries = [("greedy", huge), ("shop", small)];

        IEnumerable<string> written = PolicyEntry.Write(entries.ToLookup(one => one.Namespace, one => one.Entry), mostCharacters: 1000);

        Assert.Equal(["b", PolicyTarget.AllOf("greedy").Mark], written.Select(text => PolicyEntry.Read(text)!.TargetMark));
    }

    [Fact]
    public void Range_of_the_infrastructure_does_not_widen_that_of_its_Gateway()
    {
        CustomObject gateway = Read($"metadata: {{name: main, annotations: {{{Range}: 10.0.0.0/24}}}}, "
            + $"spec: {{gatewayClassName: hive, {Listeners}, infrastructure: {{annotations: {{{Range}: 0.0.0.0/0}}}}}}");

        ServedGateway served = new GatewaySource(State, (_, _) => [], _ => null).ReadGateway(gateway)!;

        Assert.Equal(IPNetwork.Parse("10.0.0.0/24"), Assert.Single(served.Protection.Allowed));
    }

    [Fact]
    public void Tolerated_route_closes_when_its_policy_changes_or_gets_a_second_one()
    {
        CustomObject first = PolicyOf("first", generation: 1);
        string[] tolerated = [ParentUnder([], first).ToleranceMark!];

        Assert.False(ParentUnder(tolerated, first).Protection.IsClosed);
        Assert.True(ParentUnder(tolerated, PolicyOf("first", generation: 2)).Protection.IsClosed);
        Assert.True(ParentUnder(tolerated, first, PolicyOf("second", generation: 1)).Protection.IsClosed);
    }

    [Theory]
    [InlineData("login", true)]
    [InlineData("open", false)]
    public void Route_that_the_leader_has_not_seen_is_judged_by_the_selector_of_a_policy(string label, bool isClosed)
    {
        CustomObject policy = Read("kind: SecurityPolicy, metadata: {namespace: shop}, "
            + "spec: {targetSelectors: [{kind: HTTPRoute, matchLabels: {access: login}}]}");
        CustomObject gateway = Read($"metadata: {{name: main, namespace: shop}}, spec: {{gatewayClassName: hive, {Listeners}}}");
        CustomObject route = Read($"metadata: {{name: new, namespace: shop, labels: {{access: {label}}}}}, "
            + "spec: {parentRefs: [{name: main}]}");
        IngressState state = State with { Policies = [$"{PolicyEntry.Of(RoutePolicies.TargetsOf(policy).Single(), policy)}"] };

        ServedRoute served = new GatewaySource(state, (_, _) => [gateway], _ => null).ReadRoute(route)!;

        Assert.Equal(isClosed, served.Parents.Single().Protection.IsClosed);
    }

    private static CustomObject PolicyOf(string uid, int generation) =>
        Read($"kind: SecurityPolicy, metadata: {{uid: {uid}, generation: {generation}}}");

    private static RouteParent ParentUnder(string[] tolerated, params CustomObject[] policies)
    {
        CustomObject gateway = Read($"metadata: {{name: main, namespace: shop}}, spec: {{gatewayClassName: hive, {Listeners}}}");
        CustomObject route = Read("metadata: {name: web, namespace: shop}, spec: {parentRefs: [{name: main}]}");
        var target = new PolicyTarget("HTTPRoute", "shop", "web");
        IngressState state = State with { Tolerated = tolerated, Policies = [.. policies.Select(one => $"{PolicyEntry.Of(target, one)}")] };
        return new GatewaySource(state, (_, _) => [gateway], _ => null).ReadRoute(route)!.Parents.Single();
    }

    private static CustomObject Read(string fields)
    {
        var document = YamlReader.Read($"--- {{{fields}}}", new YamlBounds(1000, 100, 1 << 20)).Documents.Single()!;
        return HiveJson.Read<CustomObject>(HiveJson.WriteNode(document)).Value!;
    }
}
