using System.Text.Json.Nodes;
using Hive.Commands.Health;
using Hive.Doctor;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>An operator can tell which release each program is.</summary>
public sealed class ReleaseTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private static readonly HiveRelease New = new("0.2.0", "1a2b3c4d");

    [Fact]
    public async Task Version_status_and_doctor_show_the_version_and_commit_of_the_build()
    {
        // The command line's library prints what the build wrote into the executable.
        string built = (await Tool.RunAsync(Tool.Hive, ["--version"])).Must().Output.Trim();
        string release = built[..Math.Min(built.Length, $"{HiveVersion.Text}+12345678".Length)];

        string version = (await Tool.RunAsync(Tool.Hive, ["version"])).Must().Output;
        JsonNode status = JsonNode.Parse((await small.Cluster.HiveAsync("status", "-o", "json")).Must().Output)!;
        string table = (await small.Cluster.HiveAsync("status")).Must().Output;
        string doctor = (await small.Cluster.HiveAsync("doctor")).Output;

        Assert.True(Version.Parse(HiveVersion.Text) > new Version(0, 1, 0));
        Assert.StartsWith($"hive {release},", version, StringComparison.Ordinal);
        Assert.Equal((release, release), ((string?)status["queens"]![0]!["version"], (string?)status["drones"]![0]!["version"]));
        Assert.Equal(2, table.Split('\n').Count(line => line.TrimEnd().EndsWith(release, StringComparison.Ordinal)));
        Assert.Equal(2, doctor.Split('\n').Count(line => line.EndsWith($" runs {release}", StringComparison.Ordinal)));
        Assert.DoesNotContain("mixed", doctor, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("v1.33.0+hive0.1.0", "", "0.1.0")]
    [InlineData("v1.33.0+hive.0.1.0", null, "0.1.0")]
    [InlineData("v1.33.0+hive0.1.0", "unknown", "0.1.0")]
    [InlineData("v1.33.0+hive0.1.0", "3b485d8f00112233445566778899aabbccddeeff", "0.1.0+3b485d8f")]
    [InlineData("v1.33.0+hive0.2.0.1a2b3c4d", null, "0.2.0+1a2b3c4d")]
    [InlineData("v1.33.4", null, "unknown")]
    [InlineData(null, null, "unknown")]
    public void Versions_of_all_releases_are_understood(string? version, string? commit, string shown) =>
        Assert.Equal(shown, HiveRelease.FromKubernetes(version, commit).ToString());

    [Theory]
    [InlineData("0.1.0", "", true)]
    [InlineData("0.2.0", "ffffffff", true)]
    [InlineData("0.2.0", "", false)]
    [InlineData("0.2.0", "1a2b3c4d", false)]
    public void Doctor_warns_if_a_queen_or_a_node_runs_another_release(string version, string commit, bool mixed)
    {
        var other = new HiveRelease(version, commit);
        static bool Warns(List<Finding> findings) => findings.Exists(finding => finding is { Check: "versions", Verdict: Verdict.Warning });

        Assert.Equal(mixed, Warns(VersionCheck.Judge(New, [("queen-1", New), ("queen-2", other), ("queen-3", null)], [])));
        Assert.Equal(mixed, Warns(VersionCheck.Judge(New, [("queen-1", New)], [("drone-1", New), ("drone-2", other)])));
    }
}
