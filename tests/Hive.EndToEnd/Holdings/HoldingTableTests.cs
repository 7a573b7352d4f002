using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Holdings;

public sealed partial class HoldingTableTests
{
    [Fact]
    public void Each_key_that_the_sources_name_has_a_row()
    {
        string[] keys =
        [
            .. Directory.EnumerateFiles(Path.Combine(Tool.Repository, "src"), "*.cs", SearchOption.AllDirectories)
                .SelectMany(file => OwnKey().Matches(File.ReadAllText(file)))
                .Select(key => key.Groups[1].Value),
        ];

        Assert.Contains("/hive/sessions/", keys);
        HoldingTable.MustCover(keys);
    }

    /// <summary>The routes of Hive's API begin with <c>/hive/v1</c>.</summary>
    [GeneratedRegex(@"""(/hive/(?!v1)[a-z][^""]*)""")]
    private static partial Regex OwnKey();
}
