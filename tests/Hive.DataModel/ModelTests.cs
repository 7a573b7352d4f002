using Xunit;

[assembly: CollectionBehavior(DisableTestParallelization = true)]

namespace Hive.DataModel;

public sealed class PlanModelTests
{
    /// <summary>Short ways in which data was lost once.</summary>
    public static TheoryData<string, string> Stories => new()
    {
        { "Plain", "Deploy Scale:0 Upgrade Backup DeleteNamespace RestoreNamespace Scale:1" },
        { "Plain", "Deploy Backup AwaitAgain Backup RestoreCluster" },
        { "PodOwned", "Deploy Backup RestoreCluster" },
        { "Set", "Deploy DeleteClaim:3 Backup RestoreCluster DeleteClaim:3 Import" },
        { "HostPath", "Deploy Backup RestoreCluster" },
        { "SetWhenScaled", "Deploy Import ImportAgain" },
        { "SetWhenDeleted", "Mark Deploy Rollback:1" },
        { "Owned", "Mark Deploy Rollback:1" },
        { "SetWhenScaled", "Deploy Mark Scale:2 Rollback" },
        { "Plain", "Deploy DeleteNamespace Backup Undelete RestoreQueens Retention" },
        { "SetWhenDeleted", "Deploy Scale:2 Scale:1 DeleteApp Undelete Scale:2" },
    };

    [Theory]
    [MemberData(nameof(Stories))]
    public Task A_story_loses_nothing(string kind, string steps) =>
        new ModelRun(new PlannedWorld()).RunAsync(Step.Parse(Enum.Parse<AppKind>(kind), steps));

    [Fact]
    public async Task A_namespace_that_was_being_deleted_is_not_called_restored()
    {
        await using var world = new PlannedWorld();
        var space = new Objects.Namespace { Metadata = new() { Name = "a" } };
        await world.CreateAsync(space);
        await world.DeleteAsync(space);
        string id = (await world.BackupAsync()).Ids.Single();

        await Assert.ThrowsAsync<Configuration.UsageException>(() => world.RestoreNamespaceAsync(id, "a", overwrites: false));
    }

    [Fact]
    public async Task Seeds_lose_nothing_and_each_command_succeeds_often()
    {
        List<Op> successes = [];
        for (int seed = 1; seed <= 150; seed++) successes.AddRange(await Program.RunSeedAsync(new PlannedWorld(), seed));

        Assert.All(Enum.GetValues<Op>().Where(op => op >= Op.Backup),
            op => Assert.True(successes.Count(done => done == op) >= 20, $"{op}"));
    }
}

[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class ProcessStoryTests
{
    [Theory]
    [MemberData(nameof(PlanModelTests.Stories), MemberType = typeof(PlanModelTests))]
    public async Task A_story_loses_nothing(string kind, string steps)
    {
        await using ProcessWorld world = await ProcessWorld.StartAsync();
        await new ModelRun(world).RunAsync(Step.Parse(Enum.Parse<AppKind>(kind), steps));
    }
}

public sealed class ProcessSeedTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_seed_loses_nothing(int seed) => Assert.NotEmpty(await Program.RunSeedAsync(await ProcessWorld.StartAsync(), seed));
}
