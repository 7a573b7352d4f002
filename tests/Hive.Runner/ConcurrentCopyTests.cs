using System.Text.RegularExpressions;
using Xunit;

namespace Hive.Runner;

/// <summary>
/// LINQ copies a collection by reading its count first, and throws if a concurrent dictionary has grown
/// since. That race is too rare for a test to meet, so this one searches the sources.
/// </summary>
public sealed class ConcurrentCopyTests
{
    [Fact]
    public void No_concurrent_dictionary_is_sorted_or_listed_without_its_own_ToArray()
    {
        var copy = new Regex(@"ConcurrentDictionary<.*> (?<name>_\w+) =[\s\S]*\b\k<name>\s*\.(Order\w*|ToList|Reverse)\(");
        string sources = Path.Combine(RaceRuleTests.Repository(), "src");

        IEnumerable<string> files = Directory.EnumerateFiles(sources, "*.cs", SearchOption.AllDirectories);

        Assert.DoesNotContain(files, file => copy.IsMatch(File.ReadAllText(file)));
    }
}
