using System.Text.Json.Nodes;
using Hive.Objects.Yaml;
using Xunit;

namespace Hive.Objects.Tests;

public class YamlTests
{
    private static readonly YamlBounds Bounds = new(Nodes: 100, Depth: 10, Characters: 1000);

    [Theory]
    [InlineData("mode: 0644", """{"mode":420}""")]
    [InlineData("a: yes\nb: \"yes\"\nc: ~", """{"a":true,"b":"yes","c":null}""")]
    [InlineData("base: &b {x: 1}\nd:\n  <<: *b\n  z: 2", """{"base":{"x":1},"d":{"x":1,"z":2}}""")]
    [InlineData("o: &o {a: b}\nm:\n  a: mine\n  <<: *o", """{"o":{"a":"b"},"m":{"a":"b"}}""")]
    [InlineData("<<: [{a: 1}, {a: 2, b: 2}]", """{"a":1,"b":2}""")]
    [InlineData("a: |\n  \n  x\n", """{"a":"\nx\n"}""")]
    [InlineData("a: \"one\ntwo\"", """{"a":"one two"}""")]
    [InlineData("a: \"b\"# note", """{"a":"b"}""")]
    [InlineData("&k a: 1\nb: {*k : 2}", """{"a":1,"b":{"a":2}}""")]
    [InlineData("[!!binary aGk=, !!int \"2\", !!str 3, 1_000.5, 0X1f, 09]", """["hi",2,"3",1000.5,31,9]""")]
    [InlineData("a: y\nb: N\non: 1\n010: 2", """{"a":true,"b":false,"true":1,"8":2}""")]
    [InlineData("a: [http://b/c, e:f]", """{"a":["http://b/c","e:f"]}""")]
    [InlineData("v: 1.5\nt: 2024-01-02\ni: 12e2", """{"v":1.5,"t":"2024-01-02","i":1200}""")]
    [InlineData("- 1\n- [a, b]", """[1,["a","b"]]""")]
    public void Yaml_is_interpreted_like_in_Kubernetes(string yaml, string json)
    {
        Assert.Equal(json, Assert.Single(YamlReader.Read(yaml, Bounds).Documents)!.ToJsonString());
    }

    [Theory]
    [InlineData("""{"a":"1","b":"true","c":"null","d":"","e":" x","f":"a: b","g":"- x","h":"0644","i":"2024-01-02","j":"#","k":"multi\nline","l":"tail\n"}""")]
    [InlineData("""{"y":"n","on":".inf","1":"0o7","k":"\uD83D\uDE00 \u0001\u0085","l":"a \n b\n\n","m":"\ta\nb"}""")]
    [InlineData("""{"empty":{},"list":[],"nested":[{"a":[1,2.5,true,null]}]}""")]
    public void Yaml_written_reads_back_as_the_same_json(string json)
    {
        string yaml = YamlWriter.Write(JsonNode.Parse(json));
        Assert.Equal(json, Assert.Single(YamlReader.Read(yaml, Bounds).Documents)!.ToJsonString());
    }

    [Fact]
    public void Any_text_reads_back_as_a_key_and_as_a_value()
    {
        string[] parts = [" ", "\n", "\t", "a", "#", ":", "-", "'", "\"", "\\", "\u0085", "\0", "\U0001F600", "\uFEFF", "\r", "---", "|",
            "?", "y", "1"];
        var random = new Random(1);
        string Text() => string.Concat(random.GetItems(parts, random.Next(5)));
        for (int i = 0; i < 2000; i++)
        {
            var value = new JsonObject
            {
                [i == 0 ? new string('k', 1100) : Text()] =
                new JsonArray(Text(), new JsonObject { [Text()] = Text() })
            };
            YamlDocuments read = YamlReader.Read(YamlWriter.Write(value), Bounds with { Characters = 2000 });
            Assert.Equal(value.ToJsonString(), read.Error?.Message ?? read.Documents[0]!.ToJsonString());
        }
    }

    [Fact]
    public void Last_of_two_equal_keys_counts_and_is_reported()
    {
        YamlDocuments read = YamlReader.Read("a: 1\na: 2\n", Bounds);
        Assert.Equal("""{"a":2}""", read.Documents[0]!.ToJsonString());
        Assert.Equal(new YamlError(2, 1, "key \"a\" already set in map"), Assert.Single(read.Duplicates));
    }

    [Theory]
    [InlineData("a:\n\tb: 1\n", "line 2 is indented with a tab")]
    [InlineData("```yaml\na: 1\n```\n", "line 1 is a fence of Markdown")]
    [InlineData("a:\u00A01\nb: 2\n", "line 1 has a no-break space")]
    public void An_error_names_what_pasting_has_put_into_the_text(string text, string hint) =>
        Assert.Contains(hint, YamlReader.Read(text, new YamlBounds(100, 10, 100)).Error?.Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("61c3a4", "aä")]
    [InlineData("efbbbf61", "a")]
    [InlineData("fffe6100e400", "aä")]
    [InlineData("feff006100e4", "aä")]
    [InlineData("61e4", null)]
    public void Text_is_utf8_or_has_a_byte_order_mark(string hex, string? text) =>
        Assert.Equal(text, YamlText.Decode(Convert.FromHexString(hex)));

    [Fact]
    public void Alias_counts_as_much_as_the_text_that_it_repeats()
    {
        string aliases = string.Concat(Enumerable.Repeat("- *a\n", 8));
        YamlDocuments read = YamlReader.Read($"- &a {new string('x', 150)}\n{aliases}", Bounds);
        Assert.Contains("excessive aliasing", read.Error!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"\\uD800\\u0041\"")]
    [InlineData("[a, b\n- c")]
    public void Invalid_yaml_is_rejected(string yaml) => Assert.NotNull(YamlReader.Read(yaml, Bounds).Error);

    [Fact]
    public void All_documents_are_read_in_order_and_empty_ones_keep_their_place()
    {
        YamlDocuments read = YamlReader.Read("a: 1\n---\n# nothing\n---\nb: 0644\n", Bounds);
        Assert.Null(read.Error);
        Assert.Equal(["{\"a\":1}", null, "{\"b\":420}"], read.Documents.Select(d => d?.ToJsonString()));
    }

    [Theory]
    [InlineData("a: [1\nb: 2\n", 2, "flow sequence")]
    [InlineData("a:\n  b: 1\nc:\n  d: 2\n\te: 3\n", 5, "tab")]
    [InlineData("a: 1\nb: .inf\n", 2, "put it in quotes")]
    [InlineData("a: !!int x\n", 1, "cannot decode")]
    [InlineData("~: 1\n", 1, "a key must be")]
    [InlineData("a: *nobody\n", 1, "unknown anchor")]
    [InlineData("[[[[[[[[[[[[1]]]]]]]]]]]]", 1, "nested too deeply")]
    [InlineData("a: &a [[[[[1]]]]]\nb: &b [[[*a]]]\nc: [[*b]]\n", 3, "nested too deeply")]
    [InlineData("a: &a [1,2,3,4,5,6,7,8,9]\nb: &b [*a,*a,*a,*a]\nc: [*b,*b,*b,*b]\n", 3, "excessive aliasing")]
    public void Invalid_yaml_is_rejected_with_its_position(string yaml, long line, string because)
    {
        YamlDocuments read = YamlReader.Read(yaml, Bounds);
        Assert.Empty(read.Documents);
        Assert.Equal(line, read.Error!.Line);
        Assert.Contains(because, read.Error.Message, StringComparison.Ordinal);
    }
}
