using System.Globalization;
using Hive.TestKit;

namespace Hive.Benchmarks;

/// <summary>Options of the form <c>--name value</c>.</summary>
internal sealed class BenchmarkOptions(Dictionary<string, string> given)
{
    /// <summary>The build to measure: that of <c>--hive</c>, or the one beside this program.</summary>
    public string Hive => Path.GetFullPath(given.GetValueOrDefault("--hive", Tool.Hive));

    /// <summary>Null if an option is unknown or has no value.</summary>
    public static BenchmarkOptions? Read(string[] args, params string[] known)
    {
        var given = args.Chunk(2).ToDictionary(pair => pair[0], pair => pair[^1]);
        return args.Length % 2 != 0 || given.Keys.Except(known).Any() ? null : new BenchmarkOptions(given);
    }

    public string? Text(string name) => given.GetValueOrDefault(name);

    public int Number(string name, int usual) => Text(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;
}
