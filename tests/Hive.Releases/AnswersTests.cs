using System.Text.Json.Nodes;
using Xunit;

namespace Hive.Releases;

public sealed class AnswersTests
{
    [Theory]
    [InlineData("""{"a": [1, {"b": 2, "new": 3}]}""", null)]
    [InlineData("""{"a": [1, {"b": 3}]}""", ".a[1].b is 3, not 2")]
    [InlineData("""{"a": [1, {}]}""", ".a[1].b is missing, not 2")]
    [InlineData("""{"a": [1]}""", ".a has 1 items, not 2")]
    [InlineData("""{"a": [1, {"b": 2}, 3]}""", ".a has 3 items, not 2")]
    public void Answer_may_differ_only_by_new_fields(string actual, string? difference) =>
        Assert.Equal(difference, Answers.Difference(JsonNode.Parse("""{"a": [1, {"b": 2}]}"""), JsonNode.Parse(actual)));

    [Theory]
    [InlineData("""{"k": {"version": 1}}""", false)]
    [InlineData("""{"k": {"version": 1, "lease": 7}}""", true)]
    [InlineData("""{"k": {"version": 1}, "deleted": {}}""", true)]
    [InlineData("{}", true)]
    public void Pairs_must_be_exactly_the_same(string actual, bool differs) => Assert.Equal(differs,
        Answers.DifferentPair(JsonNode.Parse("""{"k": {"version": 1}}""")!.AsObject(), JsonNode.Parse(actual)!.AsObject()) is not null);
}
