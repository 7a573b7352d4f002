using Hive.Api.Documents;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Which branches a leader names to the drones that may have lost their queens.</summary>
public sealed class GoneLeaderTests
{
    private static readonly StoreHistory History = new(
    [
        new StoreBranchEntry(Id: 10, Base: 0, BaseTicks: 0, Term: 1),
        new StoreBranchEntry(Id: 11, Base: 20, BaseTicks: 0, Term: 2, Leader: 1),
        new StoreBranchEntry(Id: 12, Base: 50, BaseTicks: 0, Term: 3, Leader: 2),
    ]);

    [Fact]
    public void Branch_of_a_gone_leader_ends_where_the_next_one_begins() =>
        Assert.Equal([new GoneLeaderBranch(Id: 11, LastRevision: 50)], History.FindBranchesOfGoneLeaders([new MemberId(2)]));

    [Fact]
    public void Cluster_whose_former_leaders_all_run_names_no_branch() =>
        Assert.Empty(History.FindBranchesOfGoneLeaders([new MemberId(1), new MemberId(2)]));
}
