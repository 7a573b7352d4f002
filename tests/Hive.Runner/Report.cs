namespace Hive.Runner;

/// <summary>The verdict of a run, and its last lines: where the time went, what failed, and what did not run.</summary>
internal sealed class Report(Request request, IReadOnlyList<Part> parts, bool isSkippingAllowed)
{
    private const int SlowestTests = 20, DetailedFailures = 20, LinesOfFailure = 40, LongestName = 200;

    private readonly ILookup<Outcome, TestResult> _tests = TestsOf(request, parts).ToLookup(test => test.Outcome);

    public bool IsGreen => Count(Outcome.Failed) == 0 && (isSkippingAllowed || Count(Outcome.Skipped) == 0);

    private string LongTestsAdvice => request.Mode == Mode.LastRelease
        ? $"`--filter {TestRun.Length}={TestRun.Minutes}` runs them."
        : "`./test suite long` runs them.";

    public static string Minutes(TimeSpan time) => $"{(int)time.TotalMinutes}:{time.Seconds:00}";

    public void Write(TextWriter to, TimeSpan took)
    {
        WriteTimes(to, took);
        WriteFailures(to);
        if (Count(Outcome.Skipped) > 0) to.WriteLine();
        foreach (TestResult test in _tests[Outcome.Skipped].OrderBy(test => test.Name, StringComparer.Ordinal))
        {
            to.WriteLine($"skipped: {test.Name} ({test.Detail})");
        }
        if (!isSkippingAllowed && Count(Outcome.Skipped) > 0) to.WriteLine("A skipped test fails this run.");
        if (request.Draws) to.WriteLine("\nOf the longest tests of clusters, only the drawn ones ran. `./test suite long` runs all.");
        else if (request.WithoutLongTests.Length > 0) to.WriteLine($"\nThe longest tests of clusters did not run. {LongTestsAdvice}");
        if (request.Mode == Mode.Quick) WriteLeftOut(to);
        to.WriteLine();
        to.WriteLine($"{Count(Outcome.Passed)} passed, {Count(Outcome.Failed)} failed, {Count(Outcome.Skipped)} skipped");
    }

    private static List<TestResult> TestsOf(Request request, IReadOnlyList<Part> parts)
    {
        List<TestResult> tests = [.. parts.SelectMany(part => part.Tests)];
        if (tests.Count == 0) tests.Add(new("the choice of tests", Outcome.Failed, $"no test matches {string.Join(' ', request.Words)}"));
        if (!tests.Exists(test => test.Outcome is Outcome.Passed or Outcome.Failed))
        {
            tests.Add(new("the choice of tests", Outcome.Failed, "none of the chosen tests could run; try ./test full as root"));
        }
        return tests;
    }

    private static TimeSpan Sum(IEnumerable<TimeSpan> times) => times.Aggregate(TimeSpan.Zero, (sum, time) => sum + time);

    private int Count(Outcome outcome) => _tests[outcome].Count();

    private void WriteTimes(TextWriter to, TimeSpan took)
    {
        to.WriteLine("\n  time  processor  tests  part (the times of its hosts are added)");
        foreach (IGrouping<string, Part> row in parts.GroupBy(part => part.Name).OrderByDescending(row => row.Sum(part => part.Took.Ticks)))
        {
            int tests = row.SelectMany(part => part.Tests).Count(test => test.Outcome is Outcome.Passed or Outcome.Failed);
            string processor = row.First().Processor is null ? "" : Minutes(Sum(row.Select(part => part.Processor ?? default)));
            to.WriteLine($"{Minutes(Sum(row.Select(part => part.Took))),6} {processor,10} {(tests > 0 ? $"{tests}" : ""),6}  {row.Key}");
        }
        to.WriteLine($"{Minutes(took),6} {"",17}  the whole run");

        TestResult[] slowest = [.. _tests[Outcome.Passed].Concat(_tests[Outcome.Failed])
            .Where(test => test.Method is not null).OrderByDescending(test => test.Took).Take(SlowestTests)];
        if (slowest.Length > 0) to.WriteLine("\n  time  slowest tests");
        foreach (TestResult test in slowest)
        {
            to.WriteLine($"{Minutes(test.Took),6}  {test.Name[..Math.Min(test.Name.Length, LongestName)]}");
        }
    }

    private void WriteFailures(TextWriter to)
    {
        foreach ((int index, TestResult test) in _tests[Outcome.Failed].Index())
        {
            to.WriteLine($"\n{test.DescribeFailure(index < DetailedFailures ? LinesOfFailure : 1)}");
            if (test.Method is not null) to.WriteLine($"  to repeat it: {request.RepeatCommand(test.Method)}");
        }
        if (Count(Outcome.Failed) == 0) return;
        to.WriteLine($"\nThe whole output is in {request.Logs}/. Its folder {Hosts.Classes}/ has the logs of failed classes.");
    }

    private void WriteLeftOut(TextWriter to)
    {
        to.WriteLine("\nOnly `./test full` builds the native executable and checks the sources. It also runs these tests:");
        IEnumerable<IGrouping<string, TestResult>> needs = _tests[Outcome.OnlyInFull].GroupBy(test => test.Detail);
        foreach (IGrouping<string, TestResult> need in needs.OrderByDescending(need => need.Count()))
        {
            to.WriteLine($"{need.Count(),6} that {need.Key[TestRun.OnlyInFull.Length..]}");
        }
    }
}
