using Hive.Drone.Shell;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class HiddenWordsTests
{
    [Theory]
    [InlineData("login -p summer", "exec: \"login -p summer\": not found", "exec: \"login ...\": not found")]
    [InlineData("login \"summer\"", "exec: \"login \\\"summer\\\"\": not found", "exec: \"login ...\": not found")]
    [InlineData("login", "exec: \"login\": not found", "exec: \"login\": not found")]
    public void Error_names_the_program_without_its_arguments(string program, string error, string shown) =>
        Assert.Equal(shown, HiddenWords.Shorten(error, program));
}
