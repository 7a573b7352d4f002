using System.Collections.Concurrent;
using System.Globalization;
using System.Xml.Linq;

namespace Hive.Runner;

internal enum Outcome
{
    Passed,
    Failed,

    /// <summary>The machine lacks something that the test needs.</summary>
    Skipped,

    /// <summary>The quick run leaves the test out on every machine.</summary>
    OnlyInFull,
}

/// <summary>The result of a test, or of a check that counts as one.</summary>
/// <param name="Detail">Why it failed or did not run.</param>
/// <param name="Method">The full name of the test's method. Null for a check.</param>
internal sealed record TestResult(string Name, Outcome Outcome, string Detail = "", TimeSpan Took = default, string? Method = null)
{
    private static readonly XNamespace Trx = "http://microsoft.com/schemas/VisualStudio/TeamTest/2010";

    /// <summary>Reads the results of one host. A host that ended badly without a failed test adds a failure of its own.</summary>
    /// <param name="trx">The host's results. Null if it wrote none.</param>
    public static List<TestResult> OfHost(string host, XDocument? trx, int exitCode, Func<string> readLog)
    {
        List<TestResult> results = trx is null ? [] : Read(trx);
        bool isAborted = trx is null
            || trx.Descendants(Trx + "RunInfo").Any(info => info.Value.Contains("run was aborted", StringComparison.Ordinal));
        bool isExplained = exitCode == 0 || results.Exists(result => result.Outcome == Outcome.Failed);
        if (isAborted || !isExplained) results.Add(new($"the host {host}", Outcome.Failed, $"exit code {exitCode}\n{readLog()}"));
        return results;
    }

    public static List<TestResult> Read(XDocument trx)
    {
        ILookup<string?, string> methods = trx.Descendants(Trx + "TestMethod").ToLookup(
            method => (string?)method.Parent!.Attribute("id"),
            method => $"{(string?)method.Attribute("className")}.{(string?)method.Attribute("name")}");
        return [.. trx.Descendants(Trx + "UnitTestResult").Select(test => Read(test, methods[(string?)test.Attribute("testId")].First()))];
    }

    /// <summary>The name, and at most this many lines of the reason.</summary>
    public string DescribeFailure(int lines)
    {
        IEnumerable<string> reason = Detail.Split('\n').Where(line => !line.StartsWith("   at System.", StringComparison.Ordinal));
        return string.Join("\n  ", [$"FAILED {Name}", .. reason.Take(lines)]);
    }

    private static TestResult Read(XElement test, string method)
    {
        string detail = string.Join('\n', test.Descendants(Trx + "ErrorInfo").Elements().Select(part => part.Value));
        Outcome outcome = (string?)test.Attribute("outcome") switch
        {
            "Passed" => Outcome.Passed,
            "NotExecuted" => detail.StartsWith(TestRun.OnlyInFull, StringComparison.Ordinal) ? Outcome.OnlyInFull : Outcome.Skipped,
            _ => Outcome.Failed,
        };
        var took = TimeSpan.Parse((string?)test.Attribute("duration") ?? "0", CultureInfo.InvariantCulture);
        return new TestResult((string)test.Attribute("testName")!, outcome, detail, took, method);
    }
}

/// <summary>A build, a check or one host of a project. The parts of one name share a row of the report.</summary>
/// <param name="Processor">Known only for hosts, because a build's compiler is a server that outlives it.</param>
internal sealed record Part(string Name, TimeSpan Took, TimeSpan? Processor, IReadOnlyList<TestResult> Tests);

/// <summary>Collects the parts of a run as they end.</summary>
internal sealed class Results
{
    private const int EarlyFailures = 3, LinesOfEarlyFailure = 8;

    private readonly ConcurrentQueue<Part> _parts = new();

    public IReadOnlyList<Part> Parts => [.. _parts];

    /// <summary>Fails each of these projects that has no result. <c>dotnet test</c> succeeds if it discovers no test.</summary>
    public void RequireTestsOf(IEnumerable<string> projects)
    {
        foreach (string silent in projects.Except(Parts.Select(part => part.Name)))
        {
            Add(new Part(silent, default, null, [new(silent, Outcome.Failed, "no test was found in this project; see its log")]));
        }
    }

    /// <summary>Fails each method that the quick run has left out, and that no host has run since.</summary>
    public void RequireRemaindersOf(IEnumerable<TestProject> projects)
    {
        foreach (TestProject project in projects)
        {
            IEnumerable<TestResult> tests = Parts.Where(part => part.Name == project.Name).SelectMany(part => part.Tests);
            TestResult[] missing = project.Remainder?.MissingIn(tests) ?? [];
            if (missing.Length > 0) Add(new Part(project.Name, default, null, missing));
        }
    }

    /// <summary>Fails each of these projects that the solution lacks. Its host would run the assembly of an earlier build.</summary>
    public void RequireInSolution(IEnumerable<string> projects, string solution)
    {
        foreach (string unbuilt in projects.Where(name => !solution.Contains($"{name}.csproj", StringComparison.Ordinal)))
        {
            Add(new Part(unbuilt, default, null, [new(unbuilt, Outcome.Failed, "it was not built; add it to Hive.sln")]));
        }
    }

    public void Add(Part part)
    {
        _parts.Enqueue(part);
        int Count(Outcome outcome) => part.Tests.Count(test => test.Outcome == outcome);
        string counts = part.Tests.Count == 0 ? "" : $": {Count(Outcome.Passed)} passed, {Count(Outcome.Failed)} failed";
        // A run that is stopped from outside never writes its report.
        IEnumerable<string> failures = part.Tests.Where(test => test.Outcome == Outcome.Failed).Take(EarlyFailures)
            .Select(test => "\n" + test.DescribeFailure(LinesOfEarlyFailure));
        Commands.Say($"{part.Name} ended{counts}{string.Concat(failures)}");
    }
}
