using System.Globalization;
using System.Text;

namespace Hive.Terminal;

/// <summary>
/// Writes control characters as <c>\u001b</c>, so that a name or message from the cluster cannot
/// give orders to a terminal. All text of the program passes it. The output of containers
/// (<c>hive logs</c>, <c>hive exec</c>) is written as bytes, and does not.
/// </summary>
/// <param name="keepsReturns">True for a file or pipe, where a carriage return may be part of a value.</param>
internal sealed class PrintableWriter(TextWriter inner, bool keepsReturns) : TextWriter(CultureInfo.InvariantCulture)
{
    /// <summary>Standard error itself, for the program's own control characters.</summary>
    public static TextWriter RawError { get; private set; } = Console.Error;

    public override Encoding Encoding => inner.Encoding;

    public static void Install()
    {
        RawError = Console.Error;
        Console.SetOut(new PrintableWriter(Console.Out, Console.IsOutputRedirected));
        Console.SetError(new PrintableWriter(Console.Error, Console.IsErrorRedirected));
    }

    public override void Write(char value) => Write([value]);

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(string? value) => Write(value.AsSpan());

    public override void Write(ReadOnlySpan<char> buffer) => inner.Write(Escaped(buffer));

    public override void WriteLine(string? value) => WriteLine(value.AsSpan());

    /// <summary>
    /// Prints exactly one line, so that no name or message can add a line of its own. <see cref="Output.Lines"/>
    /// prints several. It is one write, so that the lines of several processes do not mix.
    /// </summary>
    public override void WriteLine(ReadOnlySpan<char> buffer) => inner.WriteLine(TerminalText.Line(buffer.ToString()));

    public override void Flush() => inner.Flush();

    private string Escaped(ReadOnlySpan<char> text) => TerminalText.Escape(text, isData: keepsReturns);
}
