using Hive.Control;
using Hive.TestKit;
using Xunit;

namespace Hive.Scenarios;

public sealed class ListTests
{
    [Fact]
    public void Every_controller_has_scenarios_or_a_reason()
    {
        string[] covered = [.. Scenario.Files().SelectMany(file => file.Content["covers"]!.AsArray()).Select(name => $"{name}").Distinct()];
        var others = Scenario.ReadFile("uncompared.yaml").AsObject();

        var controllers = StandardControllers.Create(ControlLimits.Default).Controllers.Select(controller => controller.GetType().Name);

        Assert.Equal(controllers.Order(), covered.Concat(others.Select(other => other.Key)).Order());
        Assert.All(others, other => Assert.NotEmpty($"{other.Value}"));
    }

    [Fact]
    public void Every_deliberate_difference_has_a_reason_and_stands_in_the_manual()
    {
        string page = File.ReadAllText(Path.Combine(Tool.Repository, "docs", "reference", "compatibility.md"));

        Assert.All(Scenario.OneOrMany(Scenario.ReadFile("differences.yaml")["deliberate"]!), difference =>
        {
            Assert.NotEmpty($"{difference["reason"]}");
            Assert.NotEmpty($"{difference["documented"]}");
            Assert.Contains($"{difference["documented"]}", page, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void A_changed_fact_and_a_missing_object_are_differences()
    {
        var recorded = new Observation("1", new() { ["Job a"] = ["count 1", "status.failed 1"], ["Pod a-*"] = ["count 2", "spec {}"] });
        var seen = new Observation("1", new() { ["Job a"] = ["count 1", "status.succeeded 1"] });

        IEnumerable<string> lines = KnownDifferences.OfHive.Unlisted(new Scenario("jobs", "any", 0, []), recorded, seen);

        Assert.Equal(["lacks Job a: status.failed 1", "lacks Pod a-*: count 2", "adds Job a: status.succeeded 1"], lines);
    }
}
