using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Primitives;
using Xunit;
using static Hive.Timeline.Tests.Recording;

namespace Hive.Timeline.Tests;

public sealed class BoundedTimelineTests
{
    private readonly Recording _store = new();

    [Theory]
    [InlineData("Service", "{'clusterIP':true}", "{'clusterIP':false}", ".spec.clusterIP")]
    [InlineData("Job", "'a'", "'b'", ".spec")]
    [InlineData("Pod", "{'nodeName':'a'}", "{'nodeName':'b'}", ".spec.nodeName")]
    public void Custom_kind_with_the_name_of_a_built_in_one_is_compared_as_it_is(string kind, string before, string after, string path) =>
        Assert.Equal(path, Assert.Single(Change(kind, before, after).Changes).Path);

    [Fact]
    public void Record_that_cannot_be_described_is_one_entry_that_says_so()
    {
        Assert.EndsWith("a version cannot be read", Change("Thing", "'a'", @"'\ud800'").Summary, StringComparison.Ordinal);
        Assert.Equal(2, _store.Entries.Length);
    }

    [Fact]
    public void Object_with_too_many_values_is_not_compared() => Assert.EndsWith("too many values to compare",
        Change("Thing", "[]", $"[{string.Join(',', new int[ComparisonBudget.MaxTokens])}]").Summary, StringComparison.Ordinal);

    [Fact]
    public void Deepest_object_is_compared_and_shown()
    {
        string deep = new string('[', ObjectLimits.Depth - 1) + new string(']', ObjectLimits.Depth - 1);
        Assert.Equal($".spec: 1 -> {deep}", Assert.Single(Change("Thing", "1", deep).Changes).ToString());
    }

    [Theory]
    [InlineData("pv.kubernetes.io/", 2000, 0)]
    [InlineData("a/", 2000, 0)]
    [InlineData("a/", 16, 1999)]
    public void Ten_times_the_annotations_take_at_most_15_times_the_steps(string prefix, int count, int lines)
    {
        JsonObject Version(int size, string text)
        {
            string value = string.Join('\n', Enumerable.Repeat(text, lines + 1));
            var all = new JsonObject(Enumerable.Range(0, size).Select(at => KeyValuePair.Create($"{prefix}{at}", (JsonNode?)value)));
            return new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = all } };
        }
        long Steps(int size)
        {
            var budget = new WorkBudget();
            FieldChanges.OfObject(Version(size, "a"), Version(size, "b"), budget);
            return budget.Steps;
        }

        long few = Steps(count);
        Assert.InRange(Steps(10 * count), few + 1, Math.Min(15 * few, 2 * ComparisonBudget.MaxSteps));
    }

    [Fact]
    public void Deadline_cuts_a_comparison_and_cancellation_ends_it()
    {
        var over = new CancellationToken(canceled: true);
        Assert.Equal(1, Assert.Single(FieldChanges.Between(1, 2, new WorkBudget { Deadline = over })).Omitted);
        Assert.Throws<OperationCanceledException>(() => FieldChanges.Between(1, 2, new WorkBudget { Cancellation = over }));
    }

    [Fact]
    public void Namespace_that_writes_many_kinds_pushes_out_only_its_own_records()
    {
        const long Size = 500 * Slot.LeastWeight;
        // The other namespace has a busy object and a busy family, and keeps them too.
        for (int at = 0; at < 80; at++) _store.Write("example.com/things/b/x", Custom("Thing", $"{at}"), Ada);
        for (int at = 0; at < 1000; at++)
        {
            _store.Write($"example.com/kind{at % 12}s/a/x{at}", Custom("Thing", "1"), Ada);
            if (_store.Index.Weight <= Size) continue;
            _store.Add(Thinning.OfObjects(_store.Index, Size));
            _store.Add(Thinning.OfFamilies(_store.Index, Size));
            _store.Add(Thinning.OfNamespaces(_store.Index, Size));
            Assert.Null(Thinning.LastTooMany(_store.Index, Size));
        }
        Assert.Equal(80, _store.Index.All.Count(slot => slot.IsVersion && slot.Family.Namespace == "b"));
        Assert.Equal(12, _store.Entries.Count(entry => entry.Type == EntryType.Gap));
    }

    private static string Custom(string kind, string spec) =>
        $"{{'apiVersion':'example.com/v1','kind':'{kind}','metadata':{{'name':'x'}},'spec':{spec}}}";

    private TimelineEntry Change(string kind, string before, string after)
    {
        _store.Write("example.com/things/a/x", Custom(kind, before), Ada);
        _store.Write("example.com/things/a/x", Custom(kind, after), Ada);
        return _store.Entries[0];
    }
}
