using System.CommandLine;
using System.Globalization;
using System.Text;

namespace Hive.Installation;

/// <summary>
/// Creates manual pages from the definitions of the commands: <c>man hive</c>, and <c>man
/// hive-get</c> for each command.
/// </summary>
internal static class ManualPages
{
    /// <summary>All pages by name, without the section number.</summary>
    public static IReadOnlyList<(string Name, string Text)> All(Command root)
    {
        Command[] commands = [.. root.Subcommands.Where(command => !command.Hidden)];
        return [("hive", Overview(root, commands)), .. commands.Select(command => ($"hive-{command.Name}", Page(root, command)))];
    }

    private static string Overview(Command root, Command[] commands)
    {
        StringBuilder text = Begin("hive", "a cluster of Linux machines with the APIs of Kubernetes and etcd");
        text.Append(".SH SYNOPSIS\n.B hive\n.I COMMAND\n[OPTION]...\n.SH DESCRIPTION\n").Append(Escape(root.Description))
            .Append("\n.SH COMMANDS\n");
        foreach (Command command in commands)
        {
            text.Append(CultureInfo.InvariantCulture, $".TP\n.BR hive\\-{Escape(command.Name)} (1)\n{Escape(FirstLine(command))}\n");
        }
        AppendOptions(text, "OPTIONS OF ALL COMMANDS", root.Options.Where(option => option.Recursive));
        return End(text);
    }

    private static string Page(Command root, Command command)
    {
        StringBuilder text = Begin($"hive-{command.Name}", FirstLine(command));
        text.Append(".SH SYNOPSIS\n");
        AppendUse(text, $"hive {command.Name}", command);
        text.Append(".SH DESCRIPTION\n").Append(Escape(command.Description)).Append('\n');
        AppendArguments(text, command);
        AppendOptions(text, "OPTIONS", command.Options);
        foreach (Command part in command.Subcommands.Where(part => !part.Hidden))
        {
            text.Append(CultureInfo.InvariantCulture,
                $".SH {Escape($"hive {command.Name} {part.Name}".ToUpperInvariant())}\n{Escape(part.Description)}\n.PP\n");
            AppendUse(text, $"hive {command.Name} {part.Name}", part);
            AppendArguments(text, part);
            AppendOptions(text, "", part.Options);
        }
        AppendOptions(text, "OPTIONS OF ALL COMMANDS", root.Options.Where(option => option.Recursive));
        text.Append(".SH SEE ALSO\n.BR hive (1)\n");
        return End(text);
    }

    private static StringBuilder Begin(string name, string about) => new StringBuilder()
        .Append(CultureInfo.InvariantCulture,
            $".TH \"{Escape(name.ToUpperInvariant())}\" \"1\" \"\" \"Hive {Escape(HiveVersion.Text)}\" \"Hive\"\n")
        .Append(CultureInfo.InvariantCulture, $".SH NAME\n{Escape(name)} \\- {Escape(about)}\n");

    private static string End(StringBuilder text) => text.Append("""
        .SH EXIT STATUS
        .TP
        .B 0
        Success.
        .TP
        .B 1
        The cluster rejected the request, or could not be reached.
        .TP
        .B 2
        The command line or a file is invalid.
        .TP
        .B 130
        It was interrupted.

        """).ToString();

    private static void AppendUse(StringBuilder text, string name, Command command)
    {
        text.Append(CultureInfo.InvariantCulture, $".B {Escape(name)}\n");
        if (command.Subcommands.Count > 0) text.Append(".I COMMAND\n");
        foreach (Argument argument in command.Arguments.Where(argument => !argument.Hidden))
        {
            string shown = argument.Name.ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
            text.Append(CultureInfo.InvariantCulture, $".I {Escape(argument.Arity.MinimumNumberOfValues == 0 ? $"[{shown}]" : shown)}\n");
        }
        if (command.Options.Count > 0) text.Append("[OPTION]...\n");
    }

    private static void AppendArguments(StringBuilder text, Command command)
    {
        foreach (Argument argument in command.Arguments.Where(argument => !argument.Hidden && argument.Description is not null))
        {
            text.Append(CultureInfo.InvariantCulture,
                $".TP\n.I {Escape(argument.Name.ToUpperInvariant())}\n{Escape(argument.Description)}\n");
        }
    }

    /// <param name="title">Empty: no separate section.</param>
    private static void AppendOptions(StringBuilder text, string title, IEnumerable<Option> options)
    {
        Option[] shown = [.. options.Where(option => !option.Hidden)];
        if (shown.Length == 0) return;
        if (title.Length > 0) text.Append(CultureInfo.InvariantCulture, $".SH {title}\n");
        foreach (Option option in shown)
        {
            string names = string.Join(", ", option.Aliases.Prepend(option.Name));
            string value = option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool) ? "" : " VALUE";
            text.Append(CultureInfo.InvariantCulture,
                $".TP\n.B {Escape(names + value)}\n{Escape(option.Description)}{(option.Required ? " (required)" : "")}\n");
        }
    }

    private static string FirstLine(Command command) => (command.Description ?? "").Split('\n')[0];

    /// <summary>
    /// Escapes text for roff, so that dashes stay dashes and no line starts with a command.
    /// </summary>
    private static string Escape(string? text) => string.Join("\n.br\n", (text ?? "").Split('\n').Select(line =>
        (line.StartsWith('.') || line.StartsWith('\'') ? "\\&" : "") + line.Replace("\\", "\\e", StringComparison.Ordinal)
            .Replace("-", "\\-", StringComparison.Ordinal)));
}
