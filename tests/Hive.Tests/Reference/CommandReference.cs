using System.CommandLine;
using System.Globalization;

namespace Hive.Tests.Reference;

/// <summary>Writes the reference of the commands from their definitions.</summary>
internal static class CommandReference
{
    /// <summary>An option that at least this many commands have with one meaning is described once.</summary>
    private const int LeastSharers = 3;

    public static string Write()
    {
        RootCommand root = HiveCommandLine.Create();
        Command[] commands = [.. Shown(root)];
        string[] shared = SharedItems(commands);
        string[] paragraphs =
        [
            string.Join(", ", commands.Select(command => $"[`{command.Name}`](#hive-{command.Name})")) + "\n",
            "## Options of all commands\n",
            string.Concat(root.Options.Where(option => option.Recursive && option.ValueType == typeof(string)).Select(Item)),
            "## Shared options\n",
            string.Concat(shared),
            .. commands.SelectMany(command => Sections(command, $"hive {command.Name}", "##", shared)),
        ];
        return string.Join('\n', paragraphs);
    }

    /// <summary>Of several meanings of one name, only the most frequent is shared.</summary>
    private static string[] SharedItems(Command[] commands) => [.. commands.SelectMany(AllOptions).GroupBy(Item)
        .Where(same => same.Count() >= LeastSharers).OrderByDescending(same => same.Count())
        .DistinctBy(same => same.First().Name).Select(same => same.Key).Order(StringComparer.Ordinal)];

    private static IEnumerable<Option> AllOptions(Command command) =>
        command.Options.Where(option => !option.Hidden).Concat(Shown(command).SelectMany(AllOptions));

    private static IEnumerable<string> Sections(Command command, string name, string level, string[] shared)
    {
        yield return $"{level} {name}\n";
        yield return string.Join(' ', Lines(command).Select(AsSentence)) + "\n";
        Argument[] arguments = [.. command.Arguments.Where(argument => !argument.Hidden)];
        if (arguments.Length > 0) yield return $"`{name} {string.Join(' ', arguments.Select(Use))}`\n";
        ILookup<bool, Option> byShared = command.Options.Where(option => !option.Hidden).ToLookup(option => shared.Contains(Item(option)));
        string sharedNames = string.Join(", ", byShared[true].Select(option => $"`{option.Name}`"));
        string items = string.Concat(arguments.Where(argument => argument.Description is not null)
            .Select(argument => $"- `{argument.Name.ToUpperInvariant()}`: {Escape(argument.Description)}\n")
            .Concat(byShared[false].Select(Item)));
        if (sharedNames.Length > 0) items += $"- [Shared](#shared-options): {sharedNames}\n";
        if (items.Length > 0) yield return items;
        foreach (string section in Shown(command).SelectMany(part => Sections(part, $"{name} {part.Name}", level + "#", shared)))
        {
            yield return section;
        }
    }

    private static string Item(Option option)
    {
        bool isSwitch = option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool) || option.ValueType == typeof(bool?);
        string names = string.Join(", ", option.Aliases.Prepend(option.Name));
        string? usual = isSwitch || !option.HasDefaultValue
            ? null
            : Convert.ToString(option.GetDefaultValue(), CultureInfo.InvariantCulture);
        string note = option.Required ? " (required)" : string.IsNullOrEmpty(usual) ? "" : $" (default: `{usual}`)";
        return $"- `{names}{(isSwitch ? "" : " VALUE")}`: {Escape(option.Description)}{note}\n";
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
