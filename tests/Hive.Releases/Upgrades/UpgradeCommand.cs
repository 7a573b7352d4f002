using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.Releases.Upgrades;

/// <summary>An upgrade of the queens of a release, which run when <paramref name="RunAsync"/> begins.</summary>
internal sealed record Scene(string Release, int Drones, Func<TestCluster, Task> RunAsync, int Queens = 3);

/// <summary><c>./test upgrade</c>: runs the scenes one after another, and ends with one line of counts.</summary>
internal static class UpgradeCommand
{
    private const int LogLines = 15;

    public static IReadOnlyDictionary<string, Scene> Scenes { get; } = Programs.Releases
        .Select(release => (Name: release, Scene: new Scene(release, 0, RollingUpgrade.RunAsync)))
        .Append((Name: "service", Scene: new Scene(Programs.Last, 1, ServiceScene.RunAsync)))
        .Append((Name: "workloads", Scene: new Scene("e58f03fe", 1, WorkloadScene.RunAsync, Queens: 1)))
        .Append((Name: "moves", Scene: new Scene(Programs.Last, 0, MoveScene.RunAsync)))
        .Append((Name: "returns", Scene: new Scene(Programs.Last, 2, ReturnScene.RunAsync)))
        .Append((Name: "unrecorded", Scene: new Scene("e58f03fe", 0, MoveScene.UpgradeUnrecordedAsync)))
        .ToDictionary(entry => entry.Name, entry => entry.Scene);

    /// <param name="chosen">Names of scenes; none for all.</param>
    public static async Task<int> RunAsync(string[] chosen)
    {
        string[] names = chosen.Length > 0 ? chosen : [.. Scenes.Keys];
        int passed = 0;
        foreach (string name in names)
        {
            Console.WriteLine($"== {name}: from {Scenes[name].Release} (built if it is missing) to {Tool.Hive}");
            long start = Stopwatch.GetTimestamp();
            string? failure = await TryAsync(Scenes[name]);
            if (failure is null) passed++;
            Console.WriteLine(failure is null ? $"passed in {Stopwatch.GetElapsedTime(start).TotalSeconds:0} s" : $"FAILED: {failure}");
        }
        Console.WriteLine($"{passed} passed, {names.Length - passed} failed, 0 skipped");
        return passed == names.Length ? 0 : 1;
    }

    /// <returns>The failure, with the end of each log. Null if the scene has passed.</returns>
    public static async Task<string?> TryAsync(Scene scene)
    {
        TestCluster? cluster = null;
        try
        {
            // A low number, so that snapshots are taken and sent while the releases are mixed.
            var settings = new JsonObject { ["snapshotEntries"] = 1000 };
            cluster = await TestCluster.CreateAsync(await Programs.OfAsync(scene.Release), settings, scene.Queens, scene.Drones);
            await cluster.StartAllAsync();
            await scene.RunAsync(cluster);
            return null;
        }
        catch (Exception failure)
        {
            return cluster is null ? failure.Message : $"{failure}\n{Logs(cluster)}";
        }
        finally
        {
            if (cluster is not null) await cluster.DisposeAsync();
        }
    }

    private static string Logs(TestCluster cluster) => string.Join('\n', cluster.Queens.Concat(cluster.Drones).SelectMany(
        name => cluster.Printed(name, "log").TrimEnd().Split('\n').TakeLast(LogLines).Prepend($"-- the end of the log of {name}:")));
}
