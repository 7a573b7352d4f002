using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Suites;

/// <summary>The options of all suites, and those that several suites name in their <see cref="SeededSuite.Settings"/>.</summary>
internal static class SuiteOptions
{
    public static readonly Option<int[]> Seed = new("--seed")
    {
        Description = "chooses the steps, their order and their machines",
        CustomParser = result => [.. result.Tokens.Select(token => ReadNumber(result, token.Value, "--seed", int.MaxValue / 2))],
    };

    public static readonly Option<double?> Minutes = Time("--minutes", "no round begins after this time");

    public static readonly Option<string> Steps = new("--steps") { Description = "only these, such as a,b@7+c. With + they overlap" };

    public static readonly Option<int?> Round = Number("--round", "only this round of the seed");

    public static readonly Option<double?> ShrinkMinutes = Time("--shrink-minutes", "the time to shorten a failure: 10, or 0 with steps");

    public static readonly Option<Runtime> Runtime = Choice<Runtime>("--runtime", "the runtime of all machines");

    public static readonly Option<string> NodeTimeout = new("--node-timeout") { Description = "the setting nodeTimeout" };

    public static readonly Option<bool> Patient = new("--patient") { Description = "for a busy machine: judges no duration" };

    public static Option[] OfAllSuites => [Seed, Minutes, Steps, Round, ShrinkMinutes];

    public static Option<int?> Number(string name, string description, int most = 1_000_000, int least = 1) =>
        new(name) { Description = description, CustomParser = result => ReadNumber(result, result.Tokens[0].Value, name, most, least) };

    public static Option<T> Choice<T>(string name, string description) where T : struct, Enum => new(name)
    {
        Description = $"{description}: {string.Join(", ", Enum.GetNames<T>()).ToLowerInvariant()}",
        CustomParser = result =>
        {
            string word = result.Tokens[0].Value;
            bool isKnown = Enum.GetNames<T>().Contains(word, StringComparer.OrdinalIgnoreCase);
            if (!isKnown) result.AddError($"there is no {name[2..]} \"{word}\"");
            return isKnown ? Enum.Parse<T>(word, ignoreCase: true) : default;
        },
    };

    /// <summary>An option that names a program. Its value is the full path.</summary>
    public static Option<string> Program(string name, string description) => new(name)
    {
        Description = description,
        CustomParser = result =>
        {
            string file = result.Tokens[0].Value;
            if (File.Exists(file)) return Path.GetFullPath(file);
            result.AddError($"there is no program {file}");
            return null;
        },
    };

    private static Option<double?> Time(string name, string description) => new(name)
    {
        Description = description,
        CustomParser = result =>
        {
            string text = result.Tokens[0].Value;
            bool isNumber = double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double minutes);
            if (!isNumber || minutes is not (>= 0 and <= 1_000_000)) result.AddError($"{name} needs a number of minutes, not \"{text}\"");
            return minutes;
        },
    };

    private static int ReadNumber(ArgumentResult result, string text, string name, int most, int least = 1)
    {
        bool isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number);
        if (!isNumber || number < least || number > most) result.AddError($"{name} needs a number from {least} to {most}, not \"{text}\"");
        return number;
    }
}
