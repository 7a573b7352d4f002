using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>The check of the dashboard's types, with a script in place of <c>tsc</c>.</summary>
public sealed class TypeCheckTests : IDisposable
{
    private const string OfOlderFile = "src/Hive.Api/Dashboard/Files/api.js(1,1): error TS7006";
    private readonly string _tools = Directory.CreateTempSubdirectory("hive-tools-").FullName;

    public void Dispose() => Directory.Delete(_tools, recursive: true);

    [Theory]
    [InlineData(0, "", 0)]
    [InlineData(2, OfOlderFile, 0)]
    [InlineData(2, "new.js(1,1): error TS7006", 1)]
    [InlineData(134, OfOlderFile, 1)]
    [InlineData(1, "", 1)]
    public async Task Check_passes_only_if_tsc_finishes_without_an_error_in_a_newer_file(int exitCode, string report, int expected)
    {
        string folder = Directory.CreateDirectory(Path.Combine(_tools, "node_modules", ".bin")).FullName;
        string script = $"#!/bin/sh\necho '{report}'\nexit {exitCode}\n";
        // The shell writes the script. A file that this process has open for writing could not be executed after a fork.
        (await Tool.RunAsync("sh", ["-c", "cat >tsc; chmod +x tsc"], input: script, folder: folder)).Must();
        string check = Path.Combine(Tool.Repository, "tools", "checks", "check");

        ToolResult result = await Tool.RunAsync("env", [$"HIVE_TEST_TOOLS={_tools}", check, "types"]);

        Assert.True(result.ExitCode == expected, result.All);
    }
}
