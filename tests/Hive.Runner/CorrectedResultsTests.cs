using Xunit;

namespace Hive.Runner;

public sealed class CorrectedResultsTests
{
    private static readonly CorrectedResults List = new(["# A comment.", "A.Listed", "  It expected a wrong result."]);

    [Theory]
    [InlineData("A.Listed", "Failed", true, 0)]
    [InlineData("A.Listed", "Passed", true, 1)]
    [InlineData("A.Other", "Failed", false, 1)]
    [InlineData("A.Other", "Passed", false, 0)]
    [InlineData("A.Other", "Passed", true, 1)]
    public void Run_fails_unless_exactly_the_listed_tests_fail(string method, string outcome, bool isWholeRun, int failures)
    {
        var test = new TestResult(method, Enum.Parse<Outcome>(outcome), Method: method);

        List<Part> judged = List.Judge([new Part("A", default, null, [test])], isWholeRun);

        Assert.Equal(failures, judged.SelectMany(part => part.Tests).Count(one => one.Outcome == Outcome.Failed));
    }

    [Fact]
    public void Each_listed_test_has_its_reason()
    {
        string[] lines = File.ReadAllLines(Path.Combine(RaceRuleTests.Repository(), CorrectedResults.File));

        Assert.Empty(new CorrectedResults(lines).Unexplained);
        Assert.Equal(["A.Bare"], new CorrectedResults(["A.Bare", "A.Listed", "  A reason."]).Unexplained);
    }
}
