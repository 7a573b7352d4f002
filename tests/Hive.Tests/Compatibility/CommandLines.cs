using System.CommandLine;

namespace Hive.Tests.Compatibility;

/// <summary>Lists the ways in which a script can call the commands. Accepting more only adds lines.</summary>
internal static class CommandLines
{
    /// <summary>A command that takes any number of arguments is listed with up to this many.</summary>
    private const int MostArguments = 4;

    public static IEnumerable<string> Of(Command root) => Of(root, "hive", []);

    private static IEnumerable<string> Of(Command command, string path, Option[] inherited)
    {
        Option[] options = [.. inherited, .. command.Options];
        if (!options.Any(option => option.Required)) yield return $"{path} (needs no option)";
        int fewest = command.Arguments.Sum(argument => argument.HasDefaultValue ? 0 : argument.Arity.MinimumNumberOfValues);
        int most = Math.Min(MostArguments, command.Arguments.Sum(argument => argument.Arity.MaximumNumberOfValues));
        for (int count = fewest; count <= Math.Max(fewest, most); count++) yield return $"{path} (arguments: {count})";
        foreach (Option option in options)
        {
            foreach (string name in option.Aliases.Prepend(option.Name))
            {
                if (option.Arity.MinimumNumberOfValues == 0) yield return $"{path} {name}";
                if (option.Arity.MaximumNumberOfValues > 0 && option.ValueType != typeof(bool)) yield return $"{path} {name} VALUE";
            }
        }
        // Every command has the help options, so they are listed once.
        Option[] passed = [.. options.Where(option => option.Recursive && option.Name != "--help")];
        foreach (Command below in command.Subcommands)
        {
            foreach (string line in below.Aliases.Prepend(below.Name).SelectMany(name => Of(below, $"{path} {name}", passed)))
            {
                yield return line;
            }
        }
    }
}
