using Hive.Objects.Yaml;
using SharpYaml;
using SharpYaml.Events;

namespace Hive.Compose;

/// <summary>
/// Builds elements from a text that <see cref="YamlReader"/> has checked. Unlike in a manifest,
/// <c>no</c> is a text, a written key wins over a merged one, and tags steer the merging of files.
/// </summary>
internal sealed class ComposeYaml(string file, IParser parser)
{
    private static readonly YamlBounds Bounds = new(Nodes: 200_000, Depth: 48, Characters: 16 << 20);

    private readonly Dictionary<string, Element> _anchors = new(StringComparer.Ordinal);

    public static List<Element> Read(string file, UserText text)
    {
        YamlDocuments read = YamlReader.Read(text, Bounds, lettersAreText: true);
        YamlError? error = read.Duplicates is [var duplicate, ..] ? duplicate : read.Error;
        if (error is not null) throw new ComposeException(new(file, error.Line), error.Message);
        return new ComposeYaml(file, Parser.CreateParser(new StringReader(text.Text))).ReadDocuments();
    }

    private List<Element> ReadDocuments()
    {
        var documents = new List<Element>();
        Next();
        while (Next() is DocumentStart)
        {
            Element document = ReadValue(Next(), "");
            if (!document.IsNull) documents.Add(document);
            Next();
        }
        return documents;
    }

    private ParsingEvent Next()
    {
        bool hasMore = parser.MoveNext();
        Invariant.Check(hasMore);
        return parser.Current!;
    }

    private Element ReadValue(ParsingEvent start, string key)
    {
        if (start is AnchorAlias alias) return _anchors[alias.Value].Copy() with { Key = key };
        var node = (NodeEvent)start;
        var empty = new Element(new(file, start.Start.Line + 1)) { Key = key };
        Element value = node switch
        {
            Scalar scalar => ReadScalar(scalar, empty),
            SequenceStart => empty.NewList(ReadItems(key)),
            _ => ReadFields(empty.NewMapping()),
        };
        if (node.Tag == "!reset") value = empty with { Tag = MergeTag.Reset };
        if (node.Tag == "!override") value = value with { Tag = MergeTag.Override };
        if (node.Anchor is { Length: > 0 } anchor) _anchors[anchor] = value;
        return value;
    }

    private static Element ReadScalar(Scalar scalar, Element empty)
    {
        bool isPlain = scalar.Style == ScalarStyle.Plain && scalar.Tag is not ("tag:yaml.org,2002:str" or "!override");
        return isPlain ? empty with { Scalar = PlainScalars.TextOf(scalar.Value), Spelling = scalar.Value } : empty.NewText(scalar.Value);
    }

    private IEnumerable<Element> ReadItems(string key)
    {
        while (Next() is var item and not SequenceEnd) yield return ReadValue(item, key);
    }

    private Element ReadFields(Element mapping)
    {
        while (Next() is var start and not MappingEnd)
        {
            Element key = ReadValue(start, mapping.Key);
            Element value = ReadValue(Next(), key.Text);
            if (start is not Scalar { Value: "<<", Style: ScalarStyle.Plain })
            {
                mapping.Set(key.Text, value with { Place = key.Place });
                continue;
            }
            foreach (Element merged in (value.Sequence ?? [value]).SelectMany(source => source.Entries))
            {
                if (!mapping.Has(merged.Key)) mapping.Set(merged.Key, merged);
            }
        }
        return mapping;
    }
}
