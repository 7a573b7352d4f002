namespace Hive.Runner;

/// <summary>Builds Hive and runs its tests. <c>./test</c> starts it in the root of the repository.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] words)
    {
        if (Request.Parse(words) is not { } request)
        {
            await Console.Error.WriteLineAsync($"./test does not know \"{words[0]}\". tests/README.md lists its commands.");
            return 2;
        }
        DateTime began = DateTime.UtcNow;
        using var commands = new Commands();
        var results = new Results();
        var run = new Run(request, commands, results);
        await run.ExecuteAsync();

        var report = new Report(request, results.Parts, isSkippingAllowed: run.IsSkippingAllowed);
        report.Write(Console.Out, Commands.Elapsed);
        if (report.IsGreen) GreenMark.Write(request.Logs, began);
        return report.IsGreen ? 0 : 1;
    }
}
