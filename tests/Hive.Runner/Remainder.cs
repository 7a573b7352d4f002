namespace Hive.Runner;

/// <summary>Divides a project's tests into those that a green quick run has passed, and those that it has left out.</summary>
/// <param name="Methods">The methods that must still run. If one row of a theory was left out, all its rows run.</param>
internal sealed record Remainder(IReadOnlyList<TestResult> Passed, IReadOnlyList<string> Methods)
{
    /// <summary>The arguments with which <c>dotnet test</c> selects the methods.</summary>
    public string[] Filter => ["--filter", string.Join('|', Methods.Select(method => Request.ByName + method))];

    public static Remainder Of(List<TestResult> quick)
    {
        string[] left = [.. quick.Where(test => test.Outcome != Outcome.Passed).Select(test => test.Method!).Distinct()];
        return new Remainder(quick.FindAll(test => !left.Contains(test.Method)), left);
    }

    /// <summary>Returns a failure for each method without a result. <c>dotnet test</c> succeeds if its filter misses a test.</summary>
    public TestResult[] MissingIn(IEnumerable<TestResult> results) =>
    [
        .. from method in Methods.Except(results.Select(test => test.Method))
           select new TestResult(method, Outcome.Failed, "the quick run left it out, and this run has no result of it", Method: method),
    ];
}
