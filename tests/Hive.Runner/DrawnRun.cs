namespace Hive.Runner;

/// <summary>
/// What CI adds to a full run: the upgrade from the last release, the simulator's coverage, and the long
/// tests and mutants that the commit's hash has drawn.
/// </summary>
internal sealed class DrawnRun(Request request, Commands commands, Results results, string[] classes, string[] mutants)
{
    /// <summary>The simulator checks its coverage from this many seeds on.</summary>
    private const string SeedsForCoverage = "100";

    /// <summary>Three times their budget, so that outdated rows can search for new seeds.</summary>
    private const string MostMinutesForMutants = "6";

    private const int LengthOfHash = 40;

    private static readonly string Simulator = Path.Combine(Builds.Managed, "bin", "Hive.Simulation", "release", "Hive.Simulation");

    /// <summary>Chooses the checks, and prints the commands that repeat them.</summary>
    public static async Task<DrawnRun> DrawAsync(Request request, Commands commands, Results results)
    {
        string commit = await FindCommitAsync(request, commands, results);
        List<Lot> longTests = Lots.LongTests(".").FindAll(lot => lot.Name != Lots.Upgrade);
        string[] classes = [Lots.Upgrade, .. Draw.Choose(commit, longTests, Lots.SecondsForLongTests).Select(lot => lot.Name)];
        string[] mutants = [.. Draw.Choose(commit, Lots.Mutants("."), Lots.SecondsForMutants).Select(lot => lot.Name)];
        Commands.Say($"the commit has drawn these checks. To repeat all of them: ./test suite drawn {commit}");
        foreach (string name in classes) Console.WriteLine($"   ./test full --filter FullyQualifiedName~{name}");
        Console.WriteLine($"   ./test mutants {string.Join(' ', mutants)}");
        return new DrawnRun(request, commands, results, classes, mutants);
    }

    /// <summary>Call this while no cluster runs, because a starved cluster misses its deadlines.</summary>
    public async Task SimulateAsync()
    {
        await SimulateAsync("the coverage of pods", ["--scenario", "pods", "--seeds", SeedsForCoverage, "--keep-going"]);
        await SimulateAsync("the drawn mutants", ["mutants", .. mutants, "--minutes", MostMinutesForMutants]);
    }

    /// <param name="program">The program under test.</param>
    public async Task RunLongTestsAsync(Hosts hosts, string? program)
    {
        Request chosen = Request.OfLongTests(classes);
        if (chosen.Logs != request.Logs && Directory.Exists(chosen.Logs)) Directory.Delete(chosen.Logs, recursive: true);
        Directory.CreateDirectory(chosen.Logs);
        static bool IsIn(string name, string outer) => name.StartsWith(outer + ".", StringComparison.Ordinal);
        List<TestProject> projects = TestProject.FindAll().FindAll(project => classes.Any(name => IsIn(name, project.Name)));

        TestResult[] tests = await hosts.For(chosen).RunAsync(projects, program);

        // `dotnet test` succeeds if its filter misses a class.
        foreach (string missed in classes.Where(name => !tests.Any(test => IsIn(test.Method ?? "", name))))
        {
            results.Add(new Part(missed, default, null, [new(missed, Outcome.Failed, $"it is drawn, and did not run; see {chosen.Logs}")]));
        }
    }

    /// <summary>Returns the full hash, so that each name of a commit gives the same draw. A full hash needs no commit.</summary>
    private static async Task<string> FindCommitAsync(Request request, Commands commands, Results results)
    {
        string name = request.Commit ?? "HEAD";
        Ended git = await commands.RunAsync(Path.Combine(request.Logs, "head.log"), ["git", "rev-parse", "--verify", $"{name}^{{commit}}"]);
        if (git.ExitCode == 0) return git.LastLines(1);

        bool isFullHash = name.Length == LengthOfHash && name.All(char.IsAsciiHexDigitLower);
        if (request.Commit is not null && !isFullHash)
        {
            string problem = $"this clone has no commit {name}; give the full hash from the log of CI";
            results.Add(new Part("the draw", default, null, [new("the draw", Outcome.Failed, problem)]));
        }
        return name;
    }

    /// <summary>A run of the simulator counts as one test.</summary>
    private async Task SimulateAsync(string name, string[] words)
    {
        Ended ended = await commands.RunAsync(Path.Combine(request.Logs, name.Replace(' ', '-') + ".log"), [Simulator, .. words]);
        foreach (string advice in File.ReadLines(ended.Log).Where(line => line.StartsWith("== ", StringComparison.Ordinal)))
        {
            Console.WriteLine(advice);
        }
        string detail = $"{ended.LastLines(30)}\nto repeat it: {Simulator} {string.Join(' ', words)}";
        Outcome outcome = ended.ExitCode == 0 ? Outcome.Passed : Outcome.Failed;
        results.Add(new Part(name, ended.Took, ended.Processor, [new(name, outcome, detail)]));
    }
}
