using Hive.Drone.Contracts;
using Hive.Drone.Tests.Support;
using Hive.Drone.Variables;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Variables;

public sealed class EnvironmentTests
{
    private static readonly VariableSources Nothing = VariableSources.Empty(new PodFacts("10.1.1.1", "10.0.0.1", "n1", 4000, 8L << 30));

    [Fact]
    public void Environment_variables_that_expand_exponentially_are_rejected()
    {
        var variables = new List<EnvVar> { new() { Name = "E0", Value = new string('x', 1000) } };
        for (int i = 1; i <= 40; i++) variables.Add(new EnvVar { Name = $"E{i}", Value = $"$(E{i - 1})$(E{i - 1})" });
        long before = GC.GetAllocatedBytesForCurrentThread();
        EnvironmentResult result = Build(new Container { Name = "a", Env = variables });
        Assert.Equal(VariableSet.TooLarge, result.Problem);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 64 << 20);
    }

    [Fact]
    public void Arguments_that_repeat_a_large_variable_are_rejected()
    {
        VariableSet variables = Build(new Container
        {
            Name = "a",
            Env = [new EnvVar { Name = "E", Value = new string('x', 100_000) }],
        }).Variables;
        Assert.NotNull(variables.Expand(["$(E)", "$(E)"]));
        Assert.Null(variables.Expand([.. Enumerable.Repeat("$(E)", 20)]));
        Assert.False(variables.TryExpand(string.Concat(Enumerable.Repeat("$(E)", 100_000)), out _));
    }

    [Fact]
    public void Service_variables_exist_in_the_Kubernetes_and_Docker_forms()
    {
        var service = new Service
        {
            Metadata = new ObjectMeta { Name = "my-db", Namespace = "default" },
            Spec = new ServiceSpec
            {
                ClusterIP = "10.96.0.7",
                Ports = [new ServicePort { Name = "sql", Port = 5432 }, new ServicePort { Name = "log-in", Port = 514, Protocol = "UDP" }],
            },
        };
        EnvironmentResult result = EnvironmentRules.Build(TestPods.Web("p"), new Container { Name = "a" }, Nothing with
        {
            Services = [service],
        });
        Assert.Equal(
        [
            "MY_DB_PORT=tcp://10.96.0.7:5432",
            "MY_DB_PORT_514_UDP=udp://10.96.0.7:514", "MY_DB_PORT_514_UDP_ADDR=10.96.0.7", "MY_DB_PORT_514_UDP_PORT=514",
            "MY_DB_PORT_514_UDP_PROTO=udp",
            "MY_DB_PORT_5432_TCP=tcp://10.96.0.7:5432", "MY_DB_PORT_5432_TCP_ADDR=10.96.0.7", "MY_DB_PORT_5432_TCP_PORT=5432",
            "MY_DB_PORT_5432_TCP_PROTO=tcp",
            "MY_DB_SERVICE_HOST=10.96.0.7", "MY_DB_SERVICE_PORT=5432", "MY_DB_SERVICE_PORT_LOG_IN=514", "MY_DB_SERVICE_PORT_SQL=5432",
        ], result.Variables.ToArray().Select(v => $"{v.Key}={v.Value}"));
    }

    [Fact]
    public void Own_names_of_a_pod_lead_to_its_address()
    {
        Pod pod = TestPods.Web("p");
        StringMap names = StringMap.Of((LastingAddress.OwnNamesAnnotation, "web,my_web.inner,broken\n1.2.3.4 name"));

        string text = HostsText.Of(pod with { Metadata = pod.Metadata with { Annotations = names } }, "10.1.1.1", "p", "");

        Assert.EndsWith("10.1.1.1\tp\tweb\tmy_web.inner\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Hosts_file_contains_the_aliases_of_the_pod()
    {
        Pod pod = TestPods.Web("p");
        pod = pod with { Spec = pod.Spec with { HostAliases = [new HostAlias { Ip = "1.2.3.4", Hostnames = ["foo", "bar"] }] } };
        Assert.Contains("10.1.1.1\t", HostsText.Of(pod, new AddressPair("10.1.1.1", "fd42::1"), "p", ""), StringComparison.Ordinal);
        Assert.Contains("\nfd42::1\t", HostsText.Of(pod, new AddressPair("10.1.1.1", "fd42::1"), "p", ""), StringComparison.Ordinal);
        string text = HostsText.Of(pod, "10.1.1.1", "p", "");
        Assert.StartsWith("# Kubernetes-managed hosts file.\n127.0.0.1\tlocalhost\n", text, StringComparison.Ordinal);
        Assert.EndsWith("10.1.1.1\tp\n\n# Entries added by HostAliases.\n1.2.3.4\tfoo\tbar\n", text, StringComparison.Ordinal);
        string shared = HostsText.Of(pod with { Spec = pod.Spec with { HostNetwork = true, HostAliases = [] } },
            "10.0.0.1", "p", "127.0.0.1 me\n");
        Assert.Equal("# Kubernetes-managed hosts file (host network).\n127.0.0.1 me\n", shared);
    }

    [Fact]
    public void Key_that_begins_with_a_digit_becomes_a_variable()
    {
        var container = new Container { Name = "a", EnvFrom = [new() { ConfigMapRef = new() { Name = "login" } }] };
        VariableSources sources = VariableSources.Empty(Nothing.Facts);
        sources.ConfigMaps["login"] = new ConfigMap { Data = StringMap.Of(("2FA_REQUIRED", "true")) };

        EnvironmentResult result = EnvironmentRules.Build(TestPods.Of("p", [container]), container, sources);

        Assert.Equal("true", result.Variables.Values["2FA_REQUIRED"]);
    }

    private static EnvironmentResult Build(Container container) =>
        EnvironmentRules.Build(TestPods.Of("p", [container]), container, Nothing);
}
