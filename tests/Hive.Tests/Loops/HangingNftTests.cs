using System.Net;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Loops;

public sealed class HangingNftTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-nft-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Hanging_nft_delays_no_Ingress_and_is_killed_and_repeated()
    {
        Needs.Program("nft");
        int port = FreePorts.Take(1)[0];
        await using TestCluster cluster = await TestCluster.CreateAsync(
            Tool.Hive, new() { ["ingressHttpPort"] = port }, queens: 1, drones: 1, environment: await WriteNftAsync("54321", "54321"));
        await cluster.StartAllAsync();
        await cluster.ApplyAsync("default", "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 54321}]}}");
        await Poll.UntilAsync(IsHanging, "nft hangs");

        await cluster.ApplyAsync("default", """
            {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web},
              spec: {defaultBackend: {service: {name: web, port: {number: 54321}}}}}
            """);

        await cluster.Client.UntilSaysAsync("/api/v1/nodes/drone-1", Objects.HiveIngress.PortsAnnotation);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using HttpResponseMessage answer = await http.GetAsync(new Uri($"http://127.0.0.1:{port}/"));
        // The route exists, and its Service has no pod.
        Assert.Equal((HttpStatusCode.ServiceUnavailable, true), (answer.StatusCode, IsHanging()));
        await Poll.UntilAsync(IsApplied, "the rules of the Service are in force");
        Assert.False(IsHanging());
    }

    [Theory]
    [InlineData("-pods")]
    [InlineData("-services")]
    public async Task Drone_uses_nftables_after_a_timeout_at_its_start(string table)
    {
        Needs.Program("nft");
        Dictionary<string, string> environment = await WriteNftAsync(hangsAt: table, expected: $"{table}*chain");
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, new(), queens: 1, drones: 1, environment: environment);

        await cluster.StartAllAsync();

        await Poll.UntilAsync(IsApplied, "the table has its chains");
        Assert.NotNull(new FileInfo(Path.Combine(_folder, "hung")).LinkTarget);
    }

    [Fact]
    public async Task Repair_of_the_firewall_is_repeated_after_a_timeout()
    {
        Needs.Program("iptables");
        Dictionary<string, string> environment = await WriteStandInAsync("iptables", """
            rm "$here/armed" 2>/dev/null && exec sleep 600
            iptables "$@" || exit
            case $* in *"-I FORWARD"*) touch "$here/applied";; esac
            """);
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, new(), queens: 1, drones: 1, environment: environment);
        await cluster.StartAllAsync();
        await Poll.UntilAsync(IsApplied, "the jump to Hive's chain exists");

        File.Move(Path.Combine(_folder, "applied"), Path.Combine(_folder, "armed"));
        await Tool.RunAsync("iptables", ["-F", "FORWARD"]);

        await Poll.UntilAsync(IsApplied, "the jump is back");
        Assert.Contains("-j HIVE-", (await Tool.RunAsync("iptables", ["-S", "FORWARD"])).All, StringComparison.Ordinal);
    }

    private bool IsHanging() => Directory.Exists(Path.Combine(_folder, "hung"));

    private bool IsApplied() => File.Exists(Path.Combine(_folder, "applied"));

    /// <summary>Writes an nft that hangs once, and notes when it has applied the expected rules. Both are shell patterns.</summary>
    private Task<Dictionary<string, string>> WriteNftAsync(string hangsAt, string expected) => WriteStandInAsync("nft", $"""
        rules=$(cat)
        case $rules in *{hangsAt}*) [ ! -L "$here/hung" ] && ln -s /proc/$$ "$here/hung" && exec sleep 600;; esac
        printf '%s\n' "$rules" | nft "$@" || exit
        case $rules in *{expected}*) touch "$here/applied";; esac
        """);

    /// <summary>Returns the variables that select the script in place of the program.</summary>
    private async Task<Dictionary<string, string>> WriteStandInAsync(string name, string script)
    {
        string program = Path.Combine(_folder, name);
        await File.WriteAllTextAsync(program, $$"""
            #!/bin/sh
            PATH=${PATH#*:}
            here=$(dirname "$0")
            {{script}}
            """);
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return new() { ["PATH"] = $"{_folder}:{Environment.GetEnvironmentVariable("PATH")}" };
    }
}
