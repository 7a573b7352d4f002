using System.Text.Json.Nodes;
using Hive.Objects.Yaml;
using Hive.Primitives;
using SharpYaml;
using SharpYaml.Events;

namespace Hive.Api.Dashboard;

/// <summary>A part of a text, in UTF-16 units.</summary>
/// <param name="Kind"><c>key</c>, <c>text</c>, <c>value</c> for a number, a boolean or null, or <c>unread</c>.</param>
internal readonly record struct ColouredSpan(int Start, int End, string Kind);

/// <summary>Colours YAML by the parser that will read it. So <c>no</c> looks like the boolean that it becomes.</summary>
internal static class YamlColours
{
    /// <summary>The rest of a longer text stays without colours.</summary>
    public const int MostSpans = 10_000;

    private enum Place { Item, Key, Value }

    /// <summary>Finds the scalars, in their order. Punctuation and comments lie between them. The part after an error is unread.</summary>
    public static IReadOnlyList<ColouredSpan> Of(string text, WorkBudget budget)
    {
        List<ColouredSpan> spans = [];
        var outer = new Stack<Place>();
        Place next = Place.Item;
        IParser parser = Parser.CreateParser(new StringReader(text), DeepJson.Depth);
        while (spans.Count < MostSpans && TryRead(parser) is { } read)
        {
            budget.Spend(1);
            if (read is StreamEnd) return spans;
            if (read is Scalar scalar) spans.Add(new(read.Start.Index, read.End.Index, next == Place.Key ? "key" : KindOf(scalar)));
            if (read is NodeEvent or AnchorAlias && next != Place.Item) next = next == Place.Key ? Place.Value : Place.Key;
            if (read is MappingStart or SequenceStart)
            {
                outer.Push(next);
                next = read is MappingStart ? Place.Key : Place.Item;
            }
            if (read is MappingEnd or SequenceEnd) next = outer.Pop();
        }
        return [.. spans, new(spans.LastOrDefault().End, text.Length, "unread")];
    }

    private static string KindOf(Scalar scalar)
    {
        if (scalar.Style != ScalarStyle.Plain) return "text";
        return YamlScalars.Resolve(scalar.Value) is JsonValue value && value.TryGetValue(out string? _) ? "text" : "value";
    }

    private static ParsingEvent? TryRead(IParser parser)
    {
        try
        {
            return Objects.Yaml.YamlReader.NextOf(parser);
        }
        catch (YamlException)
        {
            // A text is often wrong while somebody types. Saving it names the error.
            return null;
        }
    }
}
