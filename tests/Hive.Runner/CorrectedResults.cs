namespace Hive.Runner;

/// <summary>The tests of the last release that must fail now, because they expect a result that was wrong. Pure.</summary>
/// <param name="lines">
/// A method's full name at the start of a line. Indented below it stand what was corrected, and then a
/// line with a text that its failure contains.
/// </param>
internal sealed class CorrectedResults(IReadOnlyList<string> lines)
{
    public const string File = "tests/Hive.Releases/corrected-results.txt";

    private const string FailsWith = "  Fails with: ";

    public IEnumerable<string> Methods => lines.Where(IsMethod);

    /// <summary>The methods that lack their reason, or the text of their failure.</summary>
    public IEnumerable<string> Unexplained => Methods.Where(method => LinesBelow(method).Count() < 2 || FailureOf(method) is null);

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

    private IEnumerable<string> LinesBelow(string? method) =>
        lines.SkipWhile(line => line != method).Skip(1).TakeWhile(line => line.StartsWith(' '));

    /// <summary>Returns null for an empty text too, because each failure would contain it.</summary>
    private string? FailureOf(string? method)
    {
        string? line = LinesBelow(method).FirstOrDefault(line => line.StartsWith(FailsWith, StringComparison.Ordinal));
        string? text = line?[FailsWith.Length..];
        return string.IsNullOrWhiteSpace(text) ? null : text;
    }

    private TestResult Excuse(TestResult test)
    {
        if (test.Outcome != Outcome.Failed || FailureOf(test.Method) is not { } expected) return test;
        return test.Detail.Contains(expected, StringComparison.Ordinal) ? test with { Outcome = Outcome.Passed } : test;
    }
}
