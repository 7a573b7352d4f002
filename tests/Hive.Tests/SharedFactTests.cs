using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Whether a pod is ready, has ended or has a controller is written once.</summary>
public sealed class SharedFactTests
{
    [Theory]
    [InlineData(@"Succeeded""? or (PodPhase\.|"")Failed", "PodStatuses.cs")]
    [InlineData(@"(PodConditionType\.Ready|Type: ""Ready"")[^;]{0,20}Status( ==|:) (ConditionStatus\.|"")True", "PodStatuses.cs")]
    [InlineData(@"OwnerReferences[^;]{0,80}Controller( ==|:) true|if \(owner\.Controller == true\)", "OwnerFacts.cs")]
    public void Fact_stands_in_one_file(string pattern, string file)
    {
        IEnumerable<string> sources = Directory.EnumerateFiles(Path.Combine(Tool.Repository, "src"), "*.cs", SearchOption.AllDirectories);

        Assert.Equal([file], sources.Where(source => Regex.IsMatch(File.ReadAllText(source), pattern)).Select(Path.GetFileName));
    }
}
