namespace Hive.Runner;

/// <summary>The tests of the last release that must fail now, because they expect a result that was wrong. Pure.</summary>
/// <param name="lines">A method's full name at the start of a line, and indented below it what was corrected.</param>
internal sealed class CorrectedResults(IReadOnlyList<string> lines)
{
    public const string File = "tests/Hive.Releases/corrected-results.txt";

    public IEnumerable<string> Methods => lines.Where(IsMethod);

    /// <summary>The methods below which no reason stands.</summary>
    public IEnumerable<string> Unexplained =>
        lines.Where((line, at) => IsMethod(line) && lines.ElementAtOrDefault(at + 1) is not [' ', .., not ' ']);

    /// <summary>Turns the results of a run into its verdicts. A listed theory needs one row that fails.</summary>
    /// <param name="isWholeRun">False if a filter may have left listed tests out.</param>
    public List<Part> Judge(IReadOnlyList<Part> parts, bool isWholeRun)
    {
        TestResult[] tests = [.. parts.SelectMany(part => part.Tests)];
        List<TestResult> outdated = [];
        foreach (string method in Methods)
        {
            Outcome[] outcomes = [.. tests.Where(test => test.Method == method).Select(test => test.Outcome)];
            if (outcomes.Contains(Outcome.Failed)) continue;
            if (outcomes.Contains(Outcome.Passed)) outdated.Add(new(method, Outcome.Failed, $"it passes; remove it from {File}"));
            if (outcomes.Length == 0 && isWholeRun) outdated.Add(new(method, Outcome.Failed, $"it did not run; correct it in {File}"));
        }
        IEnumerable<Part> judged = parts.Select(part => part with { Tests = [.. part.Tests.Select(Excuse)] });
        return outdated.Count == 0 ? [.. judged] : [.. judged, new Part("the list of corrected results", default, null, outdated)];
    }

    private static bool IsMethod(string line) => line is [not (' ' or '#'), ..];

    private TestResult Excuse(TestResult test) =>
        test.Outcome == Outcome.Failed && Methods.Contains(test.Method) ? test with { Outcome = Outcome.Passed } : test;
}
