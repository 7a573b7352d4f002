using System.Text.Json.Nodes;
using Xunit;

namespace Hive.Timeline.Tests;

public sealed class FieldChangesTests
{
    [Theory]
    [InlineData("{'a':1}", "{'a':2}", ".a: 1 -> 2")]
    [InlineData("{'a':'x'}", "{'a':'grün'}", ".a: 'x' -> 'grün'")]
    [InlineData("{'env':[{'name':'A'}]}", "{'env':[{'name':'B'},{'name':'A'}]}", ".env[B]: (none) -> {'name':'B'}")]
    [InlineData("{'c':[{'name':'web','image':'a'}]}", "{'c':[{'name':'web','image':'b'}]}", ".c[web].image: 'a' -> 'b'")]
    [InlineData("{'ports':[{'port':80}]}", "{'ports':[{'port':81}]}", ".ports[0].port: 80 -> 81")]
    [InlineData("{'ports':[{'port':80},{'port':81}]}", "{'ports':[{'port':81}]}", ".ports[80]: {'port':80} -> (none)")]
    [InlineData("{'args':['a']}", "{'args':['a','b']}", ".args: ['a'] -> ['a','b']")]
    [InlineData("[{'name':'A'},{'name':'B'}]", "[{'name':'B'},{'name':'A'}]",
        ".: [{'name':'A'},{'name':'B'}] -> [{'name':'B'},{'name':'A'}]")]
    public void A_difference_names_only_the_field_that_differs(string before, string after, string expected) =>
        Assert.Equal(expected.Replace('\'', '"'), Assert.Single(FieldChanges.Between(Parse(before), Parse(after))).ToString());

    [Fact]
    public void A_changed_file_shows_only_its_changed_lines()
    {
        var change = new FieldChange(".data.conf", "a\nname \"Jürgen\"\nc\n", "a\nname \"Jörg\"\nc\n");
        Assert.Equal(["- name \"Jürgen\"", "+ name \"Jörg\""], change.Lines());
    }

    [Theory]
    [InlineData("{'a':'b2xk'}", "{'a':'bmV3'}")]
    [InlineData("{'a':'b2xk'}", "null")]
    [InlineData("null", "{'a':'bmV3'}")]
    public void The_values_of_a_Secret_are_hidden(string before, string after)
    {
        static JsonObject Secret(string data) => (JsonObject)Parse($"{{'kind':'Secret','metadata':{{'name':'s'}},'data':{data}}}")!;
        string shown = Assert.Single(FieldChanges.OfObject(Secret(before), Secret(after))).ToString();
        Assert.DoesNotMatch("b2xk|bmV3", shown);
    }

    private static JsonNode? Parse(string text) => JsonNode.Parse(text.Replace('\'', '"'));
}
