using Hive.Api.Documents;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Which branches a leader names to the drones that may have missed a removal.</summary>
public sealed class RemovedLeaderTests
{
    private static readonly StoreHistory History = new(
    [
        new StoreBranchEntry(Id: 10, Base: 0, BaseTicks: 0, Term: 1),
        new StoreBranchEntry(Id: 11, Base: 20, BaseTicks: 0, Term: 2, Leader: 1),
        new StoreBranchEntry(Id: 12, Base: 50, BaseTicks: 0, Term: 3, Leader: 2),
    ]);

    [Fact]
    public void Branch_of_a_removed_leader_ends_where_the_next_one_begins() =>
        Assert.Equal([new RemovedLeaderBranch(Id: 11, LastRevision: 50)], History.FindBranchesOfRemovedLeaders([new MemberId(2)]));

    [Fact]
    public void Cluster_that_has_all_its_former_leaders_names_no_branch() =>
        Assert.Empty(History.FindBranchesOfRemovedLeaders([new MemberId(1), new MemberId(2)]));
}
