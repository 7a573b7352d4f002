using Hive.EndToEnd.Systems;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.Peers;

/// <summary>Runs a queen and a drone in the root file system of a newer Debian, with its engines and its nft.</summary>
public sealed class EngineTests
{
    [Theory]
    [InlineData("crun")]
    [InlineData("containerd")]
    [InlineData("docker")]
    public async Task Workload_runs(string engine)
    {
        string root = Environment.GetEnvironmentVariable("HIVE_ENGINE_PEERS") ?? throw new UnmetNeedException("needs ./test peers engines");
        await using LoneMachine machine = await LoneMachine.StartAsync(engine, $"root={root}");

        await Workload.CheckAsync(machine);
    }
}
