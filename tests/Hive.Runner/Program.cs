namespace Hive.Runner;

/// <summary>Builds Hive and runs its tests. <c>./test</c> starts it in the root of the repository.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] words)
    {
        if (Request.Parse(words) is not { } request)
        {
            await Console.Error.WriteLineAsync($"./test does not know \"{string.Join(' ', words)}\". `./test --help` lists its commands.");
            return 2;
        }
        using FileStream? alone = TryLock();
        if (alone is null) return 2;
        string sources = GreenMark.Describe(".");
        using var commands = new Commands();
        var results = new Results();
        var run = new Run(request, commands, results);
        await run.ExecuteAsync();

        IReadOnlyList<Part> parts = results.Parts;
        if (request.Mode == Mode.LastRelease)
        {
            var corrected = new CorrectedResults(await File.ReadAllLinesAsync(CorrectedResults.File));
            parts = corrected.Judge(parts, isWholeRun: !request.IsFiltered);
            Commands.Say($"the failures that {CorrectedResults.File} lists count as passed");
        }
        var report = new Report(request, parts, isSkippingAllowed: run.IsSkippingAllowed);
        report.Write(Console.Out, Commands.Elapsed);
        // Further words may have left tests out.
        if (report.IsGreen && request.Words.Count == 0) GreenMark.Write(request.Logs, sources);
        return report.IsGreen ? 0 : 1;
    }

    /// <summary>A second run would take the claims of the first one, or replace the assemblies that it tests.</summary>
    private static FileStream? TryLock()
    {
        try
        {
            return new FileStream(Path.Combine("artifacts", "test.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"{refused.Message}\nWait for the other ./test, or use a second clone.");
            return null;
        }
    }
}
