using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Daily;

/// <summary>What a rollback takes along or names, and what is left of a former pod's log.</summary>
public sealed partial class DailyCommandTests
{
    [Theory]
    [InlineData("swapped", "ports: ['18090:80']", "ports: ['18091:80']", "ports: ['18091:80']", "ports: ['18090:80']", "port 18090/TCP")]
    [InlineData("renamed", "networks: [back]", "networks: [back]", "networks: [inner]", "networks: [inner]", "no network with db")]
    public async Task A_rollback_that_would_cut_a_Compose_service_off_needs_its_neighbour(
        string project, string firstWeb, string firstDb, string nextWeb, string nextDb, string problem)
    {
        string File(string web, string db) => $$"""
            name: {{project}}
            services:
              web: { {{Sleeper}}, scale: 0, {{web}} }
              db: { {{Sleeper}}, scale: 0, {{db}} }
            networks: {back: , inner: }
            """;
        (await RunAsync("apply -f -", File(firstWeb, firstDb))).Must();
        (await RunAsync("apply -f -", File(nextWeb, nextDb))).Must();

        (await RunAsync($"rollback -n {project} deploy/web --yes")).MustFail(problem);
        (await RunAsync($"rollback -n {project} deploy/web deploy/db --yes")).Must();
    }

    [Fact]
    public async Task A_Compose_service_keeps_its_data_in_sight_and_goes_back_to_its_own_zero()
    {
        static string File(int replicas) =>
            $"name: scaled\nservices: {{web: {{{Sleeper}, scale: {replicas}, labels: [n={replicas}], volumes: [VOLUME]}}}}"
                .Replace("VOLUME", "{type: volume, target: /mnt/up, volume: {nocopy: true}}", StringComparison.Ordinal);
        (await RunAsync("apply -f -", File(0))).Must();
        (await RunAsync("apply -f -", File(1))).Must();

        (await RunAsync("apply -f -", File(2))).MustFail("would get an empty folder");
        Assert.Contains("1 -> 0", (await RunAsync("rollback -n scaled deploy/web --yes")).Must().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_Compose_service_goes_back_with_its_network_and_leaves_claims_and_other_services()
    {
        static string File(int port, string more) => $$"""
            name: ports
            services:
              web: { {{Sleeper}}, scale: 0, ports: ['18080:{{port}}'], {{more}} }
              other: { {{Sleeper}}, scale: 0, ports: ['18081:{{port}}'] }
            volumes: {data: }
            """;
        async Task<string[]> SpecsAsync(string service)
        {
            ToolResult list = await RunAsync($"get -n ports deploy,svc,netpol,ingress -l compose.hive.io/service={service} -o json");
            return [.. JsonNode.Parse(list.Must().Output)!.Items().Select(item => $"{item["spec"]}")];
        }
        (await RunAsync("apply -f -", File(8000, "user: '1'"))).Must();
        string[] first = await SpecsAsync("web");
        (await RunAsync("apply -f -", File(9000, "volumes: [data:/data], x-hive: {host: web.test, tls: false}"))).Must();
        string[] second = await SpecsAsync("web"), other = await SpecsAsync("other");

        (await RunAsync("rollback -n ports deploy/web --yes")).Must();

        Assert.Equal(first, await SpecsAsync("web"));
        Assert.Equal(other, await SpecsAsync("other"));
        await Client.UntilSaysAsync("/api/v1/namespaces/ports/persistentvolumeclaims", "compose.hive.io/project");
        (await RunAsync("rollback -n ports deploy/web --yes")).Must();
        Assert.Equal(second, await SpecsAsync("web"));
    }

    [Fact]
    public async Task A_rollback_names_a_changed_secret_until_the_printed_command_has_run()
    {
        const string Reader = Sleeper + ", env: [{name: A, valueFrom: {secretKeyRef: {name: token, key: A}}}]";
        (await RunAsync("secret set token A", "good")).Must();
        (await RunAsync("apply -f -", Workload("Deployment", "holder", Reader))).Must();
        (await RunAsync("secret set token A --restart", "bad")).Must();

        string warning = (await RunAsync("rollback deploy/holder --dry-run")).Must().Error;
        Assert.Contains("secret/token does not go back", warning, StringComparison.Ordinal);
        (await RunAsync(warning.Split("too: hive ")[1].Split(" && ")[0] + " --yes")).Must();

        await Client.UntilSaysAsync(ClusterApi.Core + "/secrets/token", Convert.ToBase64String("good"u8));
        Assert.DoesNotContain("secret/token", (await RunAsync("rollback deploy/holder --dry-run")).Must().Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_kept_log_that_was_cut_begins_with_a_note()
    {
        const string Pod = "{apiVersion: v1, kind: Pod, metadata: {name: chatty}, "
            + "spec: {restartPolicy: Never, containers: [{name: main, image: hive.io/host:1, command: [seq, '20001']}]}}";
        const string Path = ClusterApi.Core + "/pods/chatty";
        (await RunAsync("apply -f -", $"---\n{Pod}")).Must();
        await Client.UntilSaysAsync(Path, "Succeeded");

        await Client.DeleteAsync(Path, null, default);

        static bool HasNote(JsonNode log) =>
            $"{log["lines"]!.AsArray().FirstOrDefault()?["text"]}".Contains("earlier lines were not kept", StringComparison.Ordinal);
        JsonNode kept = await Client.UntilAsync(Path + "/log?merged=true", HasNote, "the log is kept");
        Assert.Equal("2", $"{kept["lines"]![1]!["text"]}");
    }
}
