using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary><c>hive dev</c>: a queen and a drone in one process.</summary>
public sealed class DevTests
{
    [Fact]
    public async Task Member_list_never_contains_port_0()
    {
        string folder = Directory.CreateTempSubdirectory("hive-dev-").FullName;
        IReadOnlyList<int> ports = FreePorts.Take(4);
        string[] arguments =
        [
            "dev", "--data", folder, "--api-port", $"{ports[0]}", "--etcd-port", $"{ports[1]}", "--etcd-plain-port", $"{ports[2]}",
            "--drone-port", $"{ports[3]}", "--runtime", "process",
        ];
        await using (var dev = new Running(Tool.Start(Tool.Hive, arguments)))
        {
            await dev.UntilAsync(lines => lines.Any(l => l.Contains("drone-1 is Ready", StringComparison.Ordinal)));

            string members = (await Tool.RunAsync("etcdctl",
                ["--endpoints", $"127.0.0.1:{ports[2]}", .. TestCluster.EtcdctlTimeouts, "member", "list"],
                new Dictionary<string, string> { ["ETCDCTL_API"] = "3" })).Must().Output;

            Assert.Contains($"queen-1, , https://127.0.0.1:{ports[1]}", members, StringComparison.Ordinal);
            await dev.InterruptAsync();
        }
        Directory.Delete(folder, recursive: true);
    }
}
