using System.Text;

namespace Hive.Compose;

/// <summary>Splits a command that is written as one text. Quotes count as in a shell, but no shell runs.</summary>
internal static class CommandWords
{
    private const string UseShell = "For a shell, write: sh -c '...'";
    private const char NoQuote = '\0';

    public static Element Split(Element command, Remarks remarks)
    {
        if (command.Scalar is not { } text) return command;
        var words = new List<Element>();
        int at = 0;
        while (at < text.Length && !IsOperator(text[at]))
        {
            if (IsBlank(text[at]))
            {
                at++;
                continue;
            }
            string word = ReadWord(command, ref at);
            bool isDescriptor = text.AsSpan(at) is ['>', ..] && word is [>= '0' and <= '9', ..];
            if (!isDescriptor) words.Add(command.NewText(word));
        }
        if (at < text.Length) remarks.Warn(command, $"all from \"{text[at]}\" on is dropped, as in Docker Compose. {UseShell}");
        return command.NewList(words);
    }

    private static string ReadWord(Element command, ref int at)
    {
        string text = command.Text;
        var word = new StringBuilder();
        char quote = NoQuote;
        for (; at < text.Length; at++)
        {
            char next = text[at];
            if (next == '\\' && quote != '\'')
            {
                if (++at == text.Length) throw command.Mistake("ends with a backslash");
                word.Append(text[at] switch { 'n' => '\n', 't' => '\t', var other => other });
            }
            else if (next == quote) quote = NoQuote;
            else if (quote != NoQuote) word.Append(next);
            else if (next is '"' or '\'') quote = next;
            else if (IsBlank(next) || IsOperator(next)) break;
            else if (next == '`' || (next == '(' && word is [.., '$'])) word.Append(ReadSubstitution(command, ref at));
            else if (next is '(' or ')') throw command.Mistake($"a parenthesis needs quotes. {UseShell}");
            else word.Append(next);
        }
        return quote == NoQuote ? word.ToString() : throw command.Mistake("a closing quote is missing");
    }

    /// <summary>A shell's substitution of a command stays one word, and is not run.</summary>
    private static string ReadSubstitution(Element command, ref int at)
    {
        int start = at;
        char closing = command.Text[start] == '(' ? ')' : '`';
        at = command.Text.IndexOf(closing, start + 1);
        return at < 0 ? throw command.Mistake($"the closing {closing} is missing") : command.Text[start..(at + 1)];
    }

    private static bool IsBlank(char letter) => letter is ' ' or '\t' or '\r' or '\n';

    private static bool IsOperator(char letter) => letter is ';' or '&' or '|' or '<' or '>';
}
