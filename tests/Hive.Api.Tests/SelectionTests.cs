using System.Text;
using Hive.Api.Verbs;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests;

public sealed class SelectionTests
{
    private static readonly Selection Web = new(LabelQuery.OfPairs(StringMap.Of(("app", "web"))), Fields(""), "");

    private static FieldQuery Fields(string text)
    {
        Assert.True(FieldQuery.TryParse(text, KindOf<Pod>.Definition, out FieldQuery? fields, out _));
        return fields;
    }

    [Fact]
    public void Object_without_the_label_value_is_sorted_out_before_it_is_decoded()
    {
        Assert.True(Web.MayMatch("""{"metadata":{"labels":{"app":"web"}}}"""u8));
        Assert.False(Web.MayMatch("""{"metadata":{"labels":{"app":"website"}}}"""u8));
        Assert.False(Web.MayMatch("{}"u8));
    }

    [Fact]
    public void Object_that_is_encrypted_or_written_with_escapes_is_decoded()
    {
        Assert.True(Web.MayMatch("""{"metadata":{"labels":{"app":"\u0077eb"}}}"""u8));
        Assert.True(Web.MayMatch([1, 2, 3]));
    }

    [Fact]
    public void Escaped_quotes_of_managed_fields_do_not_cause_decoding() =>
        Assert.False(Web.MayMatch("""{"metadata":{"managedFields":[{"fieldsV1":{"k:{\"name\":\"a\"}":{}}}]}}"""u8));

    [Theory]
    [InlineData("""{"spec":{"metadata":{"labels":{}}},"metadata":{"labels":{"app":"web"}}}""")]
    [InlineData("""{"metadata":{"other":{"labels":{}},"labels":{"app":"web"}}}""")]
    [InlineData("""{"metadata":{"a\"labels":{},"labels":{"app":"web"}}}""")]
    [InlineData("""{"metadata":{"labels":{"a":"}","app":"web"}}}""")]
    [InlineData("""{"metadata":{"labels":{"a":"\"}","app":"web"}}}""")]
    [InlineData("""{"metadata":{"labels":{"app":"db"},"labels":{"app":"web"}}}""")]
    [InlineData("""{ "metadata": { "labels": { "app": "web" } } }""")]
    public void Labels_are_found_in_JSON_of_other_writers(string json) => Assert.True(Web.MayMatch(Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void Only_an_equal_node_name_names_the_node()
    {
        Assert.Equal("a", new Selection(LabelQuery.Everything, Fields("status.phase!=Failed,spec.nodeName=a"), "").ExactNode);
        Assert.Null(new Selection(LabelQuery.Everything, Fields("spec.nodeName!=a"), "").ExactNode);
        Assert.Null(new Selection(LabelQuery.Everything, Fields("spec.nodeName="), "").ExactNode);
    }
}
