using System.Xml.Linq;
using Xunit;

namespace Hive.Runner;

/// <summary>A run is green only if tests ran and none of them failed.</summary>
public sealed class VerdictTests
{
    private const string Aborted = "<RunInfo><Text>The active test run was aborted. Reason: Test host process crashed</Text></RunInfo>";

    [Fact]
    public void Filter_that_matches_no_test_fails()
    {
        (bool isGreen, string text) = Judge(["--filter", "Nothing"], Host(exitCode: 0));

        Assert.False(isGreen);
        Assert.Contains("no test matches --filter Nothing", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Filter_whose_tests_are_all_skipped_fails() =>
        Assert.False(Judge(["--filter", "Docker"], Host(exitCode: 0, ("NotExecuted", "needs root"))).IsGreen);

    [Fact]
    public void Project_without_a_test_fails()
    {
        var results = new Results();
        results.Add(new Part("A", default, default, Host(exitCode: 0, ("Passed", ""))));

        results.RequireTestsOf(["A", "B"]);

        Assert.Equal("B", Assert.Single(results.Parts.SelectMany(part => part.Tests), test => test.Outcome == Outcome.Failed).Name);
    }

    [Fact]
    public void Project_outside_the_solution_fails()
    {
        var results = new Results();

        results.RequireInSolution(["A", "B"], "tests/A/A.csproj");

        Assert.Equal([("B", Outcome.Failed)], results.Parts.SelectMany(part => part.Tests).Select(test => (test.Name, test.Outcome)));
    }

    [Fact]
    public void Failure_is_shown_with_the_command_that_repeats_it()
    {
        (bool isGreen, string text) = Judge(["full"], Host(exitCode: 1, ("Passed", ""), ("Failed", "wrong value")));

        Assert.False(isGreen);
        Assert.Contains("FAILED A.Tests.Case1(x: 1)\n  wrong value\n", text, StringComparison.Ordinal);
        Assert.Contains("./test full --filter FullyQualifiedName=A.Tests.Case1\n", text, StringComparison.Ordinal);
        Assert.EndsWith("\n1 passed, 1 failed, 0 skipped\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Host_that_ends_badly_fails_although_its_tests_passed() =>
        Assert.False(Judge([], Host(exitCode: 124, ("Passed", ""))).IsGreen);

    [Fact]
    public void Host_without_results_fails() => Assert.False(Judge([], TestResult.OfHost("A.1", trx: null, exitCode: 0, () => "")).IsGreen);

    [Fact]
    public void Crash_of_a_host_is_reported_beside_a_failed_test()
    {
        XDocument trx = Trx(Aborted, [("Failed", "wrong value")]);

        Assert.Equal(["A.Tests.Case0(x: 1)", "the host A.1"],
            TestResult.OfHost("A.1", trx, exitCode: 1, () => "").Select(test => test.Name));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Skipped_test_is_named_and_passes_only_where_skipping_is_allowed(bool isAllowed)
    {
        (bool isGreen, string text) = Judge([], Host(exitCode: 0, ("Passed", ""), ("NotExecuted", "needs restic")), isAllowed);

        Assert.Equal(isAllowed, isGreen);
        Assert.Contains("skipped: A.Tests.Case1(x: 1) (needs restic)", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Tests_of_the_full_run_are_counted_by_need_and_are_not_skipped()
    {
        (string, string) left = ("NotExecuted", TestRun.OnlyInFull + "need root");

        (bool isGreen, string text) = Judge([], Host(exitCode: 0, ("Passed", ""), left, left), isSkippingAllowed: false);

        Assert.True(isGreen);
        Assert.EndsWith("     2 that need root\n\n1 passed, 0 failed, 0 skipped\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Rest_runs_each_method_with_a_row_that_was_left_out_and_fails_without_its_result()
    {
        TestResult whole = new("A", Outcome.Passed, Method: "A"), row = new("B(1)", Outcome.Passed, Method: "B");

        var rest = Remainder.Of([whole, row, new("B(2)", Outcome.OnlyInFull, Method: "B"), new("C", Outcome.Skipped, Method: "C")]);

        Assert.Equal([whole], rest.Passed);
        Assert.Equal(["--filter", "FullyQualifiedName=B|FullyQualifiedName=C"], rest.Filter);
        Assert.Equal([("C", Outcome.Failed)], rest.MissingIn([row]).Select(test => (test.Name, test.Outcome)));
    }

    [Fact]
    public void Method_that_is_left_needs_a_result_from_any_host_of_its_project()
    {
        var project = new TestProject("P", StartsHive: true) { Remainder = new Remainder([], ["A", "B", "C"]) };
        var results = new Results();
        results.Add(new Part("P", default, null, [new("A", Outcome.Passed, Method: "A")]));
        results.Add(new Part("P", default, null, [new("B", Outcome.Passed, Method: "B")]));

        results.RequireRemaindersOf([project]);

        TestResult failure = Assert.Single(results.Parts.SelectMany(part => part.Tests), test => test.Outcome == Outcome.Failed);
        Assert.Equal("C", failure.Name);
    }

    [Theory]
    [InlineData("fast", "--filter Length!=minutes")]
    [InlineData("full", "--filter Length!=minutes")]
    [InlineData("rest", "--filter Length!=minutes")]
    [InlineData("long", "--filter Length=minutes")]
    [InlineData("full --filter X", "--filter X")]
    public void Long_tests_are_exactly_those_that_a_full_run_leaves_out(string command, string filter)
    {
        Request request = Request.Parse(command.Split(' '))!;

        Assert.Equal(filter, string.Join(' ', request.Words.Concat(request.WithoutLongTests)));
    }

    [Theory]
    [InlineData("", "Quick")]
    [InlineData("fast", "Quick")]
    [InlineData("--filter X", "Chosen")]
    [InlineData("fast --filter=X", "Chosen")]
    [InlineData("full --filter X", "Full")]
    [InlineData("lint", "Lint")]
    [InlineData("races", "Quick")]
    [InlineData("races --filter X", "Chosen")]
    [InlineData("drawn 75ec1ccf", "Drawn")]
    [InlineData("last-release --hosts 1 --filter X", "LastRelease")]
    [InlineData("last-release --hosts 0", null)]
    [InlineData("races lint", null)]
    [InlineData("ful", null)]
    public void Words_choose_the_mode(string words, string? mode) =>
        Assert.Equal(mode, Request.Parse(words.Split(' ', StringSplitOptions.RemoveEmptyEntries))?.Mode.ToString());

    [Fact]
    public void Run_with_delays_leaves_no_results_to_take_over() =>
        Assert.NotEqual(Request.LogsOf(Mode.Quick), Request.Parse(["races"])!.Logs);

    [Fact]
    public void Failure_under_delays_is_repeated_with_them() =>
        Assert.Equal("./test races full --filter FullyQualifiedName=A", Request.Parse(["races", "full"])!.RepeatCommand("A"));

    [Theory]
    [InlineData("HIVE_REWRITE", "full", true)]
    [InlineData("HIVE_REWRITE", "--filter X", false)]
    [InlineData("HIVE_PROFILE", "--filter X", true)]
    [InlineData("ETCDCTL_ENDPOINTS", "--filter X", true)]
    [InlineData("DOTNET_gcConcurrent", "full", true)]
    [InlineData("DOTNET_ROOT", "full", false)]
    [InlineData("HIVE_TEST_TOOLS", "full", false)]
    public void Shell_changes_only_chosen_tests_and_never_their_cluster(string variable, string words, bool isHidden) =>
        Assert.Equal(isHidden, ShellVariables.IsHidden(variable, Request.Parse(words.Split(' '))!));

    private static (bool IsGreen, string Text) Judge(string[] words, List<TestResult> tests, bool isSkippingAllowed = true)
    {
        var report = new Report(Request.Parse(words)!, [new Part("A", default, default, tests)], isSkippingAllowed);
        using var text = new StringWriter();
        report.Write(text, default);
        return (report.IsGreen, text.ToString());
    }

    private static List<TestResult> Host(int exitCode, params (string Outcome, string Message)[] tests) =>
        TestResult.OfHost("A.1", Trx("", tests), exitCode, () => "");

    private static XDocument Trx(string infos, (string Outcome, string Message)[] tests)
    {
        IEnumerable<string> results = tests.Select((test, i) => $"""
            <UnitTestResult testId="{i}" testName="A.Tests.Case{i}(x: 1)" duration="00:00:01.5" outcome="{test.Outcome}">
              <Output><ErrorInfo><Message>{test.Message}</Message></ErrorInfo></Output>
            </UnitTestResult>
            <UnitTest id="{i}"><TestMethod className="A.Tests" name="Case{i}" /></UnitTest>
            """);
        return XDocument.Parse(
            $"""<TestRun xmlns="http://microsoft.com/schemas/VisualStudio/TeamTest/2010">{string.Concat(results)}{infos}</TestRun>""");
    }
}
