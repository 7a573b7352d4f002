using System.Globalization;
using System.Runtime.CompilerServices;

namespace Hive;

/// <summary>
/// A command for pasting, or some of its words. It is made from a template, in which only the fixed
/// text separates words. A value stays inside its word and never becomes an option. A value that is
/// itself a <see cref="ShellCommand"/> adds its words.
/// </summary>
public sealed class ShellCommand
{
    /// <summary>No words, for an option that is left out.</summary>
    public static readonly ShellCommand None = new([]);

    private readonly List<Word> _words;

    private ShellCommand(List<Word> words) => _words = words;

    /// <summary>The word after an option counts as its value. So a switch must not stand directly before an operand.</summary>
    public static ShellCommand Of(Template template) => new(template.Words);

    /// <summary>The command in backticks, for use in a sentence.</summary>
    public static string Cite(Template template) => $"`{Of(template)}`";

    /// <summary>The arguments of a process, in their order. Those that begin with a dash remain options.</summary>
    public static ShellCommand OfArguments(IEnumerable<string> arguments) =>
        new([.. arguments.Select(argument => new Word(ShellWord.Quote(argument), Role.Plain))]);

    /// <summary>One line. Operands from the first one that begins with a dash are moved behind <c>--</c>.</summary>
    public override string ToString()
    {
        List<string> line = [], moved = [];
        bool followsOption = false;
        foreach (var (text, role) in _words)
        {
            bool isOperand = role != Role.Option && !followsOption;
            if (isOperand && (role == Role.DashedValue || moved.Count > 0)) moved.Add(text);
            else if (role == Role.DashedValue) line[^1] += line[^1] is ['-', '-', ..] ? "=" + text : text;
            else line.Add(text);
            followsOption = role == Role.Option && !text.Contains('=');
        }
        if (moved.Count > 0) line.Add("--");
        return string.Join(' ', line.Concat(moved));
    }

    internal enum Role { Plain, Option, DashedValue }

    /// <param name="Text">Already quoted.</param>
    internal readonly record struct Word(string Text, Role Role);

    /// <summary>Collects the words of an interpolated string. A finished string cannot be converted to it.</summary>
    [InterpolatedStringHandler]
    public sealed class Template(int literalLength, int formattedCount)
    {
        private bool _isInWord;

        internal List<Word> Words { get; } = new(formattedCount + (literalLength / 4));

        public void AppendLiteral(string text)
        {
            foreach (var (index, part) in text.Split(' ').Index())
            {
                if (index > 0) _isInWord = false;
                if (part.Length > 0) Append(part, part is ['-', _, ..] ? Role.Option : Role.Plain);
            }
        }

        public void AppendFormatted(object? value)
        {
            if (value is ShellCommand inner)
            {
                Words.AddRange(inner._words);
                _isInWord = false;
                return;
            }
            string text = Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
            Append(ShellWord.Quote(text), text is ['-', _, ..] ? Role.DashedValue : Role.Plain);
        }

        private void Append(string text, Role role)
        {
            if (_isInWord) Words[^1] = Words[^1] with { Text = Words[^1].Text + text };
            else Words.Add(new Word(text, role));
            _isInWord = true;
        }
    }
}
