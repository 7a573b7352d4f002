using Xunit;

namespace Hive.Runner;

public sealed class CorrectedResultsTests
{
    private static readonly CorrectedResults List = new(["# A comment.", "A.Listed", "  It expected 2.", "  Fails with: 1 is not 2"]);

    [Theory]
    [InlineData("A.Listed", "Failed", true, 0)]
    [InlineData("A.Listed", "Passed", true, 1)]
    [InlineData("A.Other", "Failed", false, 1)]
    [InlineData("A.Other", "Passed", false, 0)]
    [InlineData("A.Other", "Passed", true, 1)]
    public void Run_fails_unless_exactly_the_listed_tests_fail(string method, string outcome, bool isWholeRun, int failures)
    {
        var test = new TestResult(method, Enum.Parse<Outcome>(outcome), "the count 1 is not 2", Method: method);

        List<Part> judged = List.Judge([new Part("A", default, null, [test])], isWholeRun);

        Assert.Equal(failures, judged.SelectMany(part => part.Tests).Count(one => one.Outcome == Outcome.Failed));
    }

    [Fact]
    public void Listed_test_that_fails_for_another_reason_fails_the_run()
    {
        var test = new TestResult("A.Listed", Outcome.Failed, "the cluster does not start", Method: "A.Listed");

        List<Part> judged = List.Judge([new Part("A", default, null, [test])], isWholeRun: true);

        Assert.Equal([test], judged.SelectMany(part => part.Tests));
    }

    [Fact]
    public void Each_listed_test_has_its_reason()
    {
        string[] lines = File.ReadAllLines(Path.Combine(RaceRuleTests.Repository(), CorrectedResults.File));

        Assert.Empty(new CorrectedResults(lines).Unexplained);
        Assert.Equal(["A.Bare", "A.Listed"], new CorrectedResults(["A.Bare", "A.Listed", "  A reason."]).Unexplained);
        Assert.Equal(["A.Empty"], new CorrectedResults(["A.Empty", "  A reason.", "  Fails with: "]).Unexplained);
    }
}
