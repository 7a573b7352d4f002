using System.Globalization;

namespace Hive.Standby.Tests.Simulation;

/// <summary><c>HIVE_STANDBY_SEEDS=FIRST-LAST</c> chooses other seeds.</summary>
public sealed class SimulationTests
{
    [Fact]
    public void Seeded_faults_break_no_promise()
    {
        string range = Environment.GetEnvironmentVariable("HIVE_STANDBY_SEEDS") ?? "1-40";
        int[] ends = [.. range.Split('-').Select(end => int.Parse(end, CultureInfo.InvariantCulture))];
        List<string> failures = [];
        for (int seed = ends[0]; seed <= ends[^1] && failures.Count < 8; seed++)
        {
            var run = new SimRun(seed, Defect.None);
            if (run.Run() is not { } breach) continue;
            IEnumerable<string> last = run.Cluster.History.TakeLast(ends.Length == 1 ? 30 : 1)
                .SelectMany(all => all).Select(StandbyJson.Write);
            failures.Add($"HIVE_STANDBY_SEEDS={seed}: in second {run.Cluster.Now}, {breach}\n{string.Join('\n', last)}");
        }
        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    [Theory]
    [InlineData(Defect.NoFence, "two writers are in service")]
    [InlineData(Defect.PartialCounts, "a partial copy was promoted")]
    [InlineData(Defect.NothingIsKept, "the newest copy was deleted")]
    [InlineData(Defect.RestoreIsTrusted, "a pod has started on a stale copy")]
    public void Defect_is_found(Defect defect, string breach) =>
        Assert.NotEqual(0, Enumerable.Range(1, 300).FirstOrDefault(seed => new SimRun(seed, defect).Run() == breach));
}
