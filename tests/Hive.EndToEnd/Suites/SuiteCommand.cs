using System.Globalization;
using System.Runtime.InteropServices;
using Hive.TestKit;

namespace Hive.EndToEnd.Suites;

/// <summary>The program of this project: <c>suite NAME</c>, and the older words for it.</summary>
internal static class SuiteCommand
{
    private const int Misuse = 2, Interrupted = 130, LineWidth = 120, LinesOfFailure = 3;
    private const string Word = "suite", Outages = "outages";

    private static readonly Lock Output = new();

    public static async Task<int> Main(string[] arguments)
    {
        // The machines must be switched off after an interruption, however long that takes.
        using var stop = new CancellationTokenSource();
        void Interrupt(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
        using PosixSignalRegistration first = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt),
            second = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
        try
        {
            return await DispatchAsync(arguments, stop.Token);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            return Interrupted;
        }
        catch (UnmetNeedException need)
        {
            await Console.Error.WriteLineAsync($"this suite {need.Message}");
            return Misuse;
        }
    }

    /// <summary>Returns the suite and its own words. An unknown first word is read as a step of the outages.</summary>
    /// <exception cref="FormatException">The word after <c>suite</c> is unknown, or the words begin with an option.</exception>
    public static (SeededSuite Suite, string[] Words) Resolve(string[] words)
    {
        static SeededSuite? Find(string name) => SeededSuite.All.FirstOrDefault(suite => suite.Name == name);
        return words switch
        {
            [Word, var name, .. var rest] => (Find(name) ?? throw new FormatException($"there is no suite \"{name}\""), rest),
            [var name, .. var rest] when Find(name) is { } suite => (suite, rest),
            [var name, ..] when !name.StartsWith('-') || IsHelp(name) => (Find(Outages)!, words),
            _ => throw new FormatException("name a situation of the outages, or a suite"),
        };
    }

    /// <summary>The usage, and all suites with their steps.</summary>
    public static string Overview() =>
        $"usage: ./test suite NAME [--seed N] [--minutes M] [--steps a,b,c]. NAME --help has all options.\n\n"
        + string.Join("\n\n", SeededSuite.All.Select(Describe));

    private static bool IsHelp(string word) => word is "--help" or "-h" or "-?";

    private static async Task<int> DispatchAsync(string[] arguments, CancellationToken cancellation)
    {
        if (arguments is ["owner-times"]) return await Shop.OwnerTimes.RunAsync(cancellation);
        if (arguments is ["owner-times", var word, ..])
        {
            Print("usage: ./test suite owner-times. It takes no options.");
            return IsHelp(word) ? 0 : Misuse;
        }
        if (arguments is ["installed", .. var scenes]) return await Upgrading.InstalledUpgrades.RunAsync(scenes, cancellation);
        if (arguments is [Word] || (arguments is [Word, var only] && IsHelp(only))) return Print(Overview());

        SeededSuite? suite = null;
        SuiteCall call;
        try
        {
            (suite, string[] words) = Resolve(arguments);
            if (words.Any(IsHelp)) return Print(Usage(suite));
            call = SuiteCall.Parse(suite, words);
        }
        catch (FormatException refusal)
        {
            await Console.Error.WriteLineAsync($"{refusal.Message}\n\n{(suite is null ? Overview() : Usage(suite))}");
            return Misuse;
        }
        return await RunAsync(call, cancellation);
    }

    private static async Task<int> RunAsync(SuiteCall call, CancellationToken cancellation)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:yyyyMMdd-HHmmss}-{Environment.ProcessId}");
        string logs = Directory.CreateDirectory(Path.Combine(Tool.Repository, "artifacts", call.Suite.Name, name)).FullName;
        Say(logs, $"logs are in {logs}; the seed is {call.Seed}");
        var run = new SuiteRun(call, logs, text => Say(logs, text), cancellation);
        try
        {
            await run.RunAsync();
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            Say(logs, "interrupted; the counts leave out the last round");
            PrintResults(call.Suite, run, logs);
            return Interrupted;
        }
        PrintResults(call.Suite, run, logs);
        return run.Failures.Count == 0 && run.Skipped == 0 ? 0 : 1;
    }

    private static void PrintResults(SeededSuite suite, SuiteRun run, string logs)
    {
        foreach (string line in suite.Summary()) Console.WriteLine(line);
        foreach ((string text, string command) in run.Failures)
        {
            // A command prints the cause of its failure last.
            string[] all = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            IEnumerable<string> lines = all.Take(1).Concat(all.Skip(1).TakeLast(LinesOfFailure));
            Say(logs, $"FAILED: {string.Join("\n   ", lines)}\n   to repeat it: {command}");
        }
        if (run.Skipped > 0) Say(logs, "the time was over before all named steps had begun; raise --minutes, or leave it out");
        Console.WriteLine($"{run.Passed} passed, {run.Failures.Count} failed, {run.Skipped} skipped");
    }

    private static void Say(string logs, string text)
    {
        string line = string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:HH:mm:ss} {text}");
        lock (Output)
        {
            Console.WriteLine(line);
            File.AppendAllLines(Path.Combine(logs, "run.log"), [line]);
        }
    }

    private static int Print(string text)
    {
        Console.WriteLine(text);
        return 0;
    }

    private static string Usage(SeededSuite suite)
    {
        string plans = string.Concat(suite.Plans.Select(plan => $"|{plan}"));
        IEnumerable<string> options = SuiteCall.OptionsOf(suite).Select(option => $"  {option.Name,-18}{option.Description}");
        string steps = suite.Steps.All(step => step.Description is not null)
            ? string.Join('\n', suite.Steps.Select(step => $"  {step.Name,-26}{step.Description}"))
            : Describe(suite);
        return $"usage: ./test suite {suite.Name} [STEP...{plans}] [OPTION...]\n{string.Join('\n', options)}\n\n{steps}\n"
            + $"It needs root and {string.Join(", ", suite.Programs)}. HIVE_PROGRAM names another program to test.";
    }

    private static string Describe(SeededSuite suite)
    {
        List<string> lines = [$"{suite.Name}: {suite.Description}", " "];
        foreach (Step step in suite.Steps)
        {
            if (lines[^1].Length + step.Name.Length >= LineWidth) lines.Add(" ");
            lines[^1] += $" {step.Name}";
        }
        return string.Join('\n', lines);
    }
}
