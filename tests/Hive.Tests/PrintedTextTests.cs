using Hive.Commands.Members;
using Hive.Commands.TimeTravel;
using Xunit;

namespace Hive.Tests;

/// <summary>Questions and advice that must fit what a command does. These tests need no cluster.</summary>
public sealed class PrintedTextTests
{
    [Theory]
    [InlineData("/data/queen-1", "")]
    [InlineData("/data/queen-1/", "")]
    [InlineData("/rescued/queen-1", " --data /rescued/queen-1")]
    public void Recover_names_the_folder_of_the_data_if_the_queen_would_not_find_it(string data, string expected) =>
        Assert.EndsWith($" queen --cluster /c/cluster.json --name queen-1{expected}",
            RecoverCommand.StartOf("/c/cluster.json", "queen-1", data, "/data/queen-1"), StringComparison.Ordinal);

    [Fact]
    public void Recover_does_not_name_the_systemd_unit_if_the_data_is_in_another_folder() =>
        Assert.EndsWith(" --data /rescued",
            RecoverCommand.StartOf("/etc/hive/cluster.json", "queen-1", "/rescued", "/var/lib/hive/queen-1"), StringComparison.Ordinal);

    [Theory]
    [InlineData(1, 0, "Restore 1 object?")]
    [InlineData(3, 2, "Restore 3 objects and delete 2?")]
    [InlineData(0, 2, "Delete 2 objects?")]
    public void Rollback_says_how_many_objects_it_deletes(int restorations, int deletions, string expected) =>
        Assert.Equal(expected, UndoDialog.Question(restorations, deletions));
}
