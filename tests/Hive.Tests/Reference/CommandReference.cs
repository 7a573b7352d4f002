using System.CommandLine;
using System.Globalization;

namespace Hive.Tests.Reference;

/// <summary>Writes the reference of the commands from their definitions.</summary>
internal static class CommandReference
{
    public static string Write()
    {
        RootCommand root = HiveCommandLine.Create();
        Command[] commands = [.. Shown(root)];
        return string.Join('\n',
        [
            ReferencePage.Table(["command", "purpose"],
                commands.Select(command => new[] { $"[`{command.Name}`](#hive-{command.Name})", Lines(command)[0] })),
            ReferencePage.Table(["option of all commands", "meaning"],
                root.Options.Where(option => option.Recursive && option.ValueType == typeof(string)).Select(Row)),
            .. commands.SelectMany(command => Sections(command, $"hive {command.Name}", "##")),
        ]);
    }

    private static IEnumerable<string> Sections(Command command, string name, string level)
    {
        yield return $"{level} {name}\n";
        yield return string.Join(' ', Lines(command).Select(AsSentence)) + "\n";
        Argument[] arguments = [.. command.Arguments.Where(argument => !argument.Hidden)];
        if (arguments.Length > 0) yield return $"`{name} {string.Join(' ', arguments.Select(Use))}`\n";
        string[][] rows =
        [
            .. arguments.Where(argument => argument.Description is not null)
                .Select(argument => new[] { $"`{argument.Name.ToUpperInvariant()}`", Escape(argument.Description) }),
            .. command.Options.Where(option => !option.Hidden).Select(Row),
        ];
        if (rows.Length > 0) yield return ReferencePage.Table(["argument", "meaning"], rows);
        foreach (string section in Shown(command).SelectMany(part => Sections(part, $"{name} {part.Name}", level + "#")))
        {
            yield return section;
        }
    }

    private static string[] Row(Option option)
    {
        bool isSwitch = option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool);
        string names = string.Join(", ", option.Aliases.Prepend(option.Name));
        string? usual = isSwitch || !option.HasDefaultValue
            ? null
            : Convert.ToString(option.GetDefaultValue(), CultureInfo.InvariantCulture);
        string note = option.Required ? " (required)" : string.IsNullOrEmpty(usual) ? "" : $" (default: `{usual}`)";
        return [$"`{names}{(isSwitch ? "" : " VALUE")}`", Escape(option.Description) + note];
    }

    private static string Use(Argument argument)
    {
        string shown = argument.Name.ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{shown}]" : shown;
    }

    /// <summary>A line that begins with the program's name is an example.</summary>
    private static string AsSentence(string line) =>
        line.StartsWith("hive ", StringComparison.Ordinal) ? $"Example: `{line}`" : line.TrimEnd('.') + ".";

    private static string[] Lines(Command command) => (command.Description ?? "").Split('\n');

    private static string Escape(string? text) => (text ?? "").Replace('\n', ' ');

    private static IEnumerable<Command> Shown(Command command) => command.Subcommands.Where(part => !part.Hidden);
}
