using System.Text;
using System.Text.RegularExpressions;

namespace Hive.Compose;

/// <summary>Reads <c>.env</c> and the files of <c>env_file</c>. An error quotes no value, because it may be a secret.</summary>
/// <param name="outer">Variables that win over those of the files where a value names one.</param>
internal sealed partial class EnvFile(Func<string, string?> outer, Remarks remarks)
{
    private string _text = "";
    private int _at;

    /// <summary>The variables of all files so far. A later one replaces an earlier one.</summary>
    public OrderedDictionary<string, string> Values { get; } = [];

    public string? LookUp(string name) => outer(name) ?? Values.GetValueOrDefault(name);

    /// <param name="isRaw">Quotes and dollar signs are ordinary characters.</param>
    public void Read(string file, UserText content, bool isRaw = false)
    {
        (_text, _at) = (content.Text + "\n", 0);
        var place = new SourceLine(file, 1);
        while (_at < _text.Length)
        {
            int start = _at;
            if (char.IsWhiteSpace(_text[_at])) _at++;
            else if (_text[_at] == '#') TakeLine();
            else ReadVariable(content, place, isRaw);
            place = place with { Line = place.Line + _text.AsSpan(start.._at).Count('\n') };
        }
    }

    private void ReadVariable(UserText content, SourceLine place, bool isRaw)
    {
        Match start = Assignment().Match(_text, _at);
        if (!start.Success) throw new ComposeException(place, "a line must have the form NAME=value");
        _at += start.Length;
        string name = start.Groups["name"].Value;
        string? value = start.Value.EndsWith('\n') ? LookUp(name) : isRaw ? TakeLine() : ReadValue(place);
        if (content.Spoils(value)) throw new ComposeException(place, UserText.WrongEncoding);
        if (value is not null) Values[name] = value;
    }

    private string ReadValue(SourceLine place)
    {
        while (_text[_at] != '\n' && char.IsWhiteSpace(_text[_at])) _at++;
        if (_text[_at] == '\'') return TakeQuoted(place);
        string template = _text[_at] == '"'
            ? Escape().Replace(TakeQuoted(place), Unescape)
            : TakeLine().Split(" #")[0].TrimEnd();
        return new Interpolation(LookUp, remarks).Expand(template, place);
    }

    private string TakeLine()
    {
        int start = _at;
        _at = _text.IndexOf('\n', start);
        return _text[start.._at];
    }

    private string TakeQuoted(SourceLine place)
    {
        char quote = _text[_at++];
        var value = new StringBuilder();
        while (_at < _text.Length)
        {
            char next = _text[_at++];
            if (next == quote) return value.ToString();
            if (next == '\\')
            {
                next = _text[_at++];
                if (next != quote) value.Append('\\');
            }
            value.Append(next);
        }
        throw new ComposeException(place, "the closing quote of the value is missing");
    }

    private static string Unescape(Match escape) => escape.Value[1] switch
    {
        '$' => "$$",
        '0' => $"{(char)Convert.ToInt32(escape.Value[2..], 8)}",
        _ => Regex.Unescape(escape.Value),
    };

    [GeneratedRegex(@"\G(export[ \t]+)?(?<name>[\p{L}\p{N}_.\[\]-]+)[^\S\n]*[=:\n]")]
    private static partial Regex Assignment();

    [GeneratedRegex(@"\\([abfnrtv$\\]|0[0-3][0-7]{2})")]
    private static partial Regex Escape();
}
