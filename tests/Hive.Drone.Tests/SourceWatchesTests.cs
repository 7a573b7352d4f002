using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class SourceWatchesTests
{
    [Fact]
    public async Task Object_is_watched_while_a_pod_shows_it_and_its_changes_are_merged()
    {
        await using var queens = new QueensInMemory();
        await using (var watches = new SourceWatches(queens, NullLogger.Instance))
        {
            await watches.FollowAsync([Showing("a", "shared", "own", "kube-root-ca.crt"), Showing("a", "shared")]);
            Assert.Equal(["own", "shared"], queens.Watches.Keys.Order(StringComparer.Ordinal));
            Action change = queens.Watches["shared"];
            change();
            change();

            await watches.FollowAsync([Showing("a", "shared")]);

            Assert.Same(change, Assert.Single(queens.Watches).Value);
            Assert.Equal("shared", Assert.Single(watches.TakeChanged()).Name);
            Assert.Empty(watches.TakeChanged());
        }
        Assert.Empty(queens.Watches);
    }

    [Fact]
    public async Task Namespace_with_thousands_of_objects_leaves_a_watch_to_a_later_one()
    {
        await using var queens = new QueensInMemory();
        await using var watches = new SourceWatches(queens, NullLogger.Instance);
        Pod large = Showing("a", Enumerable.Range(0, 2_560).Select(i => $"m{i}"));
        await watches.FollowAsync([large]);

        await watches.FollowAsync([large, Showing("b", "late")]);

        Assert.Equal((256, true), (queens.Watches.Count, queens.Watches.ContainsKey("late")));
    }

    private static Pod Showing(string space, params IEnumerable<string> maps) => new()
    {
        Metadata = new() { Namespace = space, Name = "pod" },
        Spec = new() { Volumes = [.. maps.Select(name => new Volume { Name = name, ConfigMap = new() { Name = name } })] },
    };
}
