using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>The newest kubectl uses WebSocket, and version 1.20 uses SPDY.</summary>
public sealed class KilledQueenStreamTests
{
    [Fact]
    public async Task Exec_fails_if_its_queen_is_killed()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        ToolResult created = await cluster.KubectlAsync("run", "shell", "--image=hive.io/host:1", "--command", "--", "sleep", "1000");
        Assert.True(created.ExitCode == 0, created.All);
        await cluster.KubectlAsync("wait", "--for=condition=Ready", "pod/shell", "--timeout=100s");
        string[] exec = ["--kubeconfig", cluster.Kubeconfig, "exec", "shell", "--", "sh", "-c", "echo begun; sleep 1000"];
        await using var webSocket = new Running(Tool.Start("kubectl", exec));
        await using var spdy = new Running(Tool.Start(Path.Combine(Tool.Installed, "kubectl-1.20"), exec));
        await webSocket.UntilAsync(lines => lines.Contains("begun"));
        await spdy.UntilAsync(lines => lines.Contains("begun"));

        await cluster.KillAsync(cluster.Queens[0]);

        Assert.Equal((1, 1), (await webSocket.EndAsync(), await spdy.EndAsync()));
    }
}
