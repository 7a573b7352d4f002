using System.Text;

namespace Hive.Compose;

/// <summary>Replaces <c>$NAME</c>, <c>${NAME}</c> and the forms with a default, an alternative or an error.</summary>
internal sealed class Interpolation(Func<string, string?> lookUp, Remarks remarks)
{
    /// <summary>Variables that repeat each other would grow without these limits.</summary>
    private const int MostDepth = 32, MostCharacters = 1 << 20;

    private int _valuesUsed, _portsUsed, _passwordsNamed;

    public Element Apply(Element document) => document.Copy(element =>
    {
        if (element.Scalar is not { } text) return element;
        (int values, int ports, int passwords) = (_valuesUsed, _portsUsed, _passwordsNamed);
        string expanded = Expand(text, element.Place);
        int otherValues = _valuesUsed - values - (_portsUsed - ports);
        return element with
        {
            Scalar = expanded,
            IsFromVariable = _valuesUsed > values,
            HasPassword = _passwordsNamed > passwords,
            MayBeSecret = otherValues > 0,
        };
    });

    public string Expand(ReadOnlySpan<char> text, SourceLine place, int depth = 0)
    {
        if (depth > MostDepth) throw new ComposeException(place, "variables are nested too deeply");
        var result = new StringBuilder();
        while (text.IndexOf('$') is >= 0 and int dollar)
        {
            result.Append(text[..dollar]);
            text = text[(dollar + 1)..];
            int length = NameLength(text);
            if (length > 0)
            {
                result.Append(ValueOf(text[..length].ToString(), place));
            }
            else if (text is ['{', ..])
            {
                length = BracedLength(text) ?? throw Malformed(place);
                result.Append(ExpandBraced(text[1..(length - 1)], place, depth));
            }
            else
            {
                length = text is ['$', ..] ? 1 : 0;
                result.Append('$');
            }
            text = text[length..];
            if (result.Length > MostCharacters) throw new ComposeException(place, "the value is larger than 1 MiB");
        }
        return result.Append(text).ToString();
    }

    private string ExpandBraced(ReadOnlySpan<char> text, SourceLine place, int depth)
    {
        string name = text[..NameLength(text)].ToString();
        if (name.Length == 0) throw Malformed(place);
        ReadOnlySpan<char> rest = text[name.Length..];
        if (rest.IsEmpty) return ValueOf(name, place);
        if (Passwords.IsName(name)) _passwordsNamed++;

        bool needsContent = rest[0] == ':';
        if (needsContent) rest = rest[1..];
        bool isSet = lookUp(name) is { } value && (value.Length > 0 || !needsContent);
        return rest switch
        {
            ['-' or '?', ..] when isSet => ValueOf(name, place),
            ['-', .. var fallback] => Expand(fallback, place, depth + 1),
            ['+', .. var alternative] => isSet ? Expand(alternative, place, depth + 1) : "",
            ['?', .. var reason] => throw Missing(name, Expand(reason, place, depth + 1), place),
            _ => throw Malformed(place),
        };
    }

    private string ValueOf(string name, SourceLine place)
    {
        if (Passwords.IsName(name)) _passwordsNamed++;
        string? value = lookUp(name);
        if (value is null) remarks.Warn(place, $"the variable {name} is not set, so it is empty");
        else _valuesUsed++;
        if (name.EndsWith("PORT", StringComparison.OrdinalIgnoreCase) && ushort.TryParse(value, out _)) _portsUsed++;
        return value ?? "";
    }

    private static int NameLength(ReadOnlySpan<char> text)
    {
        if (text.IsEmpty || char.IsAsciiDigit(text[0])) return 0;
        int length = 0;
        while (length < text.Length && (char.IsAsciiLetterOrDigit(text[length]) || text[length] == '_')) length++;
        return length;
    }

    /// <summary>Counts up to the matching brace, or else to the last one of the line.</summary>
    private static int? BracedLength(ReadOnlySpan<char> text)
    {
        int open = 0;
        int? length = null;
        for (int at = 0; at < text.Length && text[at] != '\n'; at++)
        {
            if (text[at] == '{') open++;
            if (text[at] != '}') continue;
            length = at + 1;
            if (--open == 0) break;
        }
        return length;
    }

    private static ComposeException Missing(string name, string reason, SourceLine place) =>
        new(place, $"the variable {name} needs a value: {(reason.Length > 0 ? reason : "set it in the shell or in .env")}");

    private static ComposeException Malformed(SourceLine place) =>
        new(place, "a variable is written as ${NAME} or ${NAME:-default}. Write $$ for a dollar sign");
}
