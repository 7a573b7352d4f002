using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Primitives;
using SharpYaml;
using SharpYaml.Events;

namespace Hive.Objects.Yaml;

/// <summary>
/// Hive's only YAML reader, used for manifests on the command line and for request bodies, so that
/// both are read as Kubernetes reads them. An alias counts as much as the text that it repeats, so a
/// small file cannot expand to a large document. It also reads JSON, because JSON is valid YAML.
/// </summary>
public sealed class YamlReader
{
    private const int MostDuplicates = 20;

    private readonly UserText _source;
    private readonly IParser _parser;
    private readonly List<YamlError> _duplicates = [];
    private readonly YamlBounds _bounds;
    private readonly bool _lettersAreText;
    private readonly Dictionary<string, Anchor> _anchors = new(StringComparer.Ordinal);
    private long _nodes;
    private long _characters;
    private int _deepest;

    /// <summary>A node with an anchor, and the cost of an alias to it.</summary>
    /// <param name="Height">Levels below the node.</param>
    private readonly record struct Anchor(JsonNode? Node, long Nodes, long Characters, int Height);

    private YamlReader(UserText text, YamlBounds bounds, bool lettersAreText)
    {
        _source = text;
        _parser = Parser.CreateParser(new StringReader(text.Text), DeepJson.Depth);
        _bounds = bounds;
        _lettersAreText = lettersAreText;
    }

    /// <summary>Parses the documents of a text, at most <paramref name="most"/> of them.</summary>
    /// <param name="lettersAreText">
    /// <c>y</c> and <c>n</c> are no booleans. This is for files that a queen or drone reads by itself: every release must read them alike.
    /// </param>
    public static YamlDocuments Read(string text, YamlBounds bounds, int most = int.MaxValue, bool lettersAreText = false) =>
        Read(new UserText(text, IsExact: true), bounds, most, lettersAreText);

    /// <summary>Parses a user's file. Only its comments may have bytes of another encoding.</summary>
    public static YamlDocuments Read(UserText text, YamlBounds bounds, int most = int.MaxValue, bool lettersAreText = false)
    {
        var reader = new YamlReader(text, bounds, lettersAreText);
        try
        {
            var documents = new List<JsonNode?>();
            reader.Next();
            while (documents.Count < most && reader.Next() is DocumentStart) documents.Add(reader.Document());
            return new YamlDocuments(documents, null) { Duplicates = reader._duplicates };
        }
        catch (YamlException wrong)
        {
            // The library puts both positions before its message.
            bool hasPositions = wrong.Message.StartsWith("(Lin", StringComparison.Ordinal);
            int begin = hasPositions ? wrong.Message.IndexOf("): ", StringComparison.Ordinal) + 3 : 0;
            return new YamlDocuments([], At(wrong.End, wrong.Message[begin..] + HintAt(text.Text, wrong.End.Line)));
        }
    }

    /// <summary>Names what an editor or a web page may have put into this line or the one before. Empty if there is nothing.</summary>
    private static string HintAt(ReadOnlySpan<char> text, int place)
    {
        int number = 0;
        foreach (ReadOnlySpan<char> line in text.EnumerateLines())
        {
            if (++number < place) continue;
            if (number > place + 1) break;
            string? hint = line.TrimStart(' ') switch
            {
                ['\t', ..] => "is indented with a tab; use spaces",
                ['`', '`', '`', ..] => "is a fence of Markdown; remove it",
                _ => line.Contains('\u00A0') ? "has a no-break space; type a plain one" : null,
            };
            if (hint is not null) return string.Create(CultureInfo.InvariantCulture, $" (line {number} {hint})");
        }
        return "";
    }

    private static YamlError At(Mark place, string message) => new(place.Line + 1, place.Column + 1, message);

    private static YamlException Wrong(ParsingEvent at, string message) => new(at.Start, at.Start, message);

    private ParsingEvent Next() => NextOf(_parser) ?? throw new YamlException("unexpected end of the text");

    /// <summary>Returns null at the end. The library does not check the largest escapes, such as <c>\UFFFFFFFF</c>.</summary>
    public static ParsingEvent? NextOf(IParser parser)
    {
        try
        {
            return parser.MoveNext() ? parser.Current : null;
        }
        catch (ArgumentOutOfRangeException)
        {
            Mark at = parser.Current?.End ?? Mark.Empty;
            throw new YamlException(at, at, "an escape in quotes is not a Unicode character");
        }
    }

    private JsonNode? Document()
    {
        _anchors.Clear();
        JsonNode? root = Node(Next(), 0);
        Next();
        return root;
    }

    private JsonNode? Node(ParsingEvent at, int depth)
    {
        if (at is AnchorAlias alias) return Alias(alias, depth);
        Spend(at, 1, 0, depth);
        if (at is not NodeEvent { Anchor: { Length: > 0 } name }) return Content(at, depth);
        (long nodes, long characters, int deepest) = (_nodes, _characters, _deepest);
        _deepest = depth;
        JsonNode? node = Content(at, depth);
        _anchors[name] = new Anchor(node, _nodes - nodes + 1, _characters - characters, _deepest - depth);
        _deepest = Math.Max(_deepest, deepest);
        return node;
    }

    private JsonNode? Content(ParsingEvent at, int depth)
    {
        if (at is Scalar scalar)
        {
            Spend(at, 0, scalar.Value.Length, depth);
            if (_source.Spoils(scalar.Value)) throw Wrong(at, UserText.WrongEncoding);
            if (scalar.Style == ScalarStyle.DoubleQuoted && HasHalfCharacter(_source.Text.AsSpan(at.Start.Index..at.End.Index)))
            {
                throw Wrong(at, "found invalid Unicode character escape code");
            }
            bool isPlain = scalar.Style == ScalarStyle.Plain && !(_lettersAreText && scalar.Value is "y" or "Y" or "n" or "N");
            string? problem = YamlScalars.TryRead(scalar.Value, scalar.Tag, isPlain, out JsonNode? value);
            return problem is null ? value : throw Wrong(at, problem);
        }
        Spend(at, 0, 0, depth + 1);
        return at is SequenceStart ? Sequence(depth) : at is MappingStart ? Mapping(depth) : throw Wrong(at, "unexpected content");
    }

    /// <summary>The library joins the escape of a surrogate with any escape after it.</summary>
    private static bool HasHalfCharacter(ReadOnlySpan<char> quoted)
    {
        static char Escaped(ReadOnlySpan<char> text) =>
            text is ['\\', 'u', _, _, _, _, ..]
                && ushort.TryParse(text[2..6], NumberStyles.HexNumber, null, out ushort code) ? (char)code : ' ';
        while (quoted.IndexOf('\\') is >= 0 and int at && at + 1 < quoted.Length)
        {
            bool isSurrogate = char.IsSurrogate(Escaped(quoted[at..]));
            if (isSurrogate && !char.IsSurrogatePair(Escaped(quoted[at..]), Escaped(quoted[(at + 6)..]))) return true;
            quoted = quoted[(at + (isSurrogate ? 12 : 2))..];
        }
        return false;
    }

    private JsonNode? Alias(AnchorAlias alias, int depth)
    {
        if (!_anchors.TryGetValue(alias.Value, out Anchor anchor)) throw Wrong(alias, $"unknown anchor '{alias.Value}' referenced");
        Spend(alias, anchor.Nodes, anchor.Characters, depth + anchor.Height);
        return anchor.Node?.DeepClone();
    }

    /// <summary>Counts content before it is created, and fails if it would exceed a limit.</summary>
    private void Spend(ParsingEvent at, long nodes, long characters, int depth)
    {
        _nodes += nodes;
        _characters += characters;
        _deepest = Math.Max(_deepest, depth);
        if (_nodes > _bounds.Nodes || _characters > _bounds.Characters)
        {
            throw Wrong(at, "document contains excessive aliasing or is too large");
        }
        if (depth > _bounds.Depth) throw Wrong(at, "document is nested too deeply");
    }

    private JsonArray Sequence(int depth)
    {
        var list = new JsonArray();
        while (Next() is var item and not SequenceEnd) list.Add(Node(item, depth + 1));
        return list;
    }

    /// <summary>A merge overwrites the keys before it, as in Kubernetes. The YAML standard says otherwise.</summary>
    private JsonObject Mapping(int depth)
    {
        var map = new JsonObject();
        var written = new HashSet<string>(StringComparer.Ordinal);
        while (Next() is var key and not MappingEnd)
        {
            string name = YamlScalars.KeyOf(Node(key, depth + 1)) ?? throw Wrong(key, "a key must be a string, a number or a boolean");
            // Keys do not count as nodes.
            _nodes--;
            JsonNode? value = Node(Next(), depth + 1);
            if (key is Scalar { Value: "<<", Style: ScalarStyle.Plain })
            {
                foreach ((string inner, JsonNode? merged) in Merged(value, key).SelectMany(source => source))
                {
                    map[inner] = merged?.DeepClone();
                }
                continue;
            }
            if (!written.Add(name) && _duplicates.Count < MostDuplicates)
            {
                _duplicates.Add(At(key.Start, $"key \"{name}\" already set in map"));
            }
            map[name] = value;
        }
        return map;
    }

    /// <summary>The mappings of a merge. The one that counts most is last.</summary>
    private static IEnumerable<JsonObject> Merged(JsonNode? value, ParsingEvent key) => value switch
    {
        JsonObject one => [one],
        JsonArray many when many.All(item => item is JsonObject) => many.Cast<JsonObject>().Reverse(),
        _ => throw Wrong(key, "map merge requires map or sequence of maps as the value"),
    };
}
