using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Hive.Operations;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Operations;

/// <summary>The sample has one record for each kind of workflow, with a value for each member. Add lines to it, and change none.</summary>
public sealed class StoredOperationTests
{
    private static readonly string[] Sample = File.ReadAllLines(Path.Combine(Tool.Repository, "tests/Hive.Tests/Operations/level-7.jsonl"));

    [Fact]
    public void Each_stored_member_is_still_read()
    {
        foreach (string line in Sample)
        {
            AssertContains(JsonNode.Parse(line), OperationJson.ToNode(Read(line)));
        }
    }

    [Fact]
    public void Each_kind_of_workflow_has_a_row_and_a_sample()
    {
        Type[] types = typeof(Workflow).Assembly.GetTypes();
        HashSet<Type> kinds = [.. types.Where(type => !type.IsAbstract && type.IsSubclassOf(typeof(Workflow)))];

        Assert.Contains(typeof(NodeDrain), kinds);
        Assert.Empty(kinds.Except(typeof(Workflow).GetCustomAttributes<JsonDerivedTypeAttribute>().Select(row => row.DerivedType)));
        Assert.Empty(kinds.Except(Sample.Select(line => Read(line).Record.Workflow.GetType())));
    }

    [Theory]
    [InlineData("""{"workflow":{"kind":"of-a-later-release"}}""")]
    [InlineData("""{"workflow":{"kind":"drain"}}""")]
    [InlineData("""{"workflow":{"node":"n1"}}""")]
    [InlineData("""{"workflow":null}""")]
    [InlineData("""{"workflow":{"kind":"rollback","namespace":"default","goals":[null]}}""")]
    [InlineData("null")]
    public void Unknown_or_incomplete_request_is_not_read(string json) =>
        Assert.Null(OperationJson.Read<OperationRequest>(Encoding.UTF8.GetBytes(json)));

    /// <summary>The list of operations and <c>hive why</c> describe each record, whatever its user has sent.</summary>
    [Fact]
    public void Workflow_with_empty_lists_can_be_described()
    {
        foreach (string line in Sample)
        {
            JsonNode stored = JsonNode.Parse(line)!;
            JsonObject workflow = stored["record"]!["workflow"]!.AsObject();
            foreach (JsonArray list in workflow.Select(member => member.Value).OfType<JsonArray>()) list.Clear();
            OperationRecord record = Read(stored.ToJsonString()).Record;

            Assert.NotEmpty(OperationView.Of("1", "", record, TimeSpan.Zero).Title);
            Assert.DoesNotContain("", record.Workflow.ListClaims());
        }
    }

    private static StoredOperation Read(string line) =>
        Assert.IsType<StoredOperation>(OperationJson.Read<StoredOperation>(Encoding.UTF8.GetBytes(line)));

    private static void AssertContains(JsonNode? stored, JsonNode? written)
    {
        switch (stored)
        {
            case JsonObject members:
                foreach ((string name, JsonNode? value) in members) AssertContains(value, written?[name]);
                break;
            case JsonArray items:
                for (int index = 0; index < items.Count; index++) AssertContains(items[index], written?[index]);
                break;
            default:
                Assert.True(JsonNode.DeepEquals(stored, written), $"{stored?.GetPath()} is {written} instead of {stored}");
                break;
        }
    }
}
