using System.Globalization;

namespace Hive.Fuzz;

/// <summary>The long run. README.md describes its options.</summary>
public static class Program
{
    public static int Main(string[] arguments)
    {
        string? Option(string name) => Array.IndexOf(arguments, "--" + name) is >= 0 and var at && at + 1 < arguments.Length
            ? arguments[at + 1]
            : null;
        int seed = int.Parse(Option("seed") ?? Environment.TickCount.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
        double minutes = double.Parse(Option("minutes") ?? "1", CultureInfo.InvariantCulture);
        Parser[] parsers = [.. ParserList.All.Where(
            parser => Option("only") is not { } only || parser.Name.Contains(only, StringComparison.Ordinal))];
        if (parsers.Length == 0)
        {
            Console.Error.WriteLine(
                $"no parser has that name; there are {string.Join(", ", ParserList.All.Select(parser => parser.Name))}");
            return 2;
        }
        Console.WriteLine($"seed {seed}, {minutes} minutes for {parsers.Length} parsers");
        using var last = new LastCase(Option("last") ?? Path.Combine(Path.GetTempPath(), "hive-fuzz-last-case"));
        int findings = 0;
        foreach (Parser parser in parsers)
        {
            var fuzzer = new Fuzzer(parser, seed)
            {
                MaxTime = TimeSpan.FromSeconds(5),
                Starting = number => last.Write($"--only {parser.Name} --seed {seed} --case {number}"),
            };
            Finding? found = Option("case") is { } single
                ? fuzzer.RunCase(long.Parse(single, CultureInfo.InvariantCulture))
                : fuzzer.Run(TimeSpan.FromMinutes(minutes / parsers.Length));
            Console.WriteLine($"{parser.Name}: {fuzzer.Cases} cases{(found is null ? "" : ", one finding")}");
            if (found is null) continue;
            Console.WriteLine(found);
            findings++;
        }
        return findings == 0 ? 0 : 1;
    }

    /// <summary>A file with the number of the current case. It remains after a stack overflow.</summary>
    private sealed class LastCase(string path) : IDisposable
    {
        private readonly FileStream _file = new(path, FileMode.Create, FileAccess.Write, FileShare.Read, bufferSize: 0);

        public void Write(string text)
        {
            _file.Position = 0;
            _file.Write(System.Text.Encoding.ASCII.GetBytes(text.PadRight(100) + "\n"));
        }

        public void Dispose()
        {
            _file.Dispose();
            File.Delete(path);
        }
    }
}
