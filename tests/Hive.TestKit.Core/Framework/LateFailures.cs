namespace Hive.TestKit;

/// <summary>
/// Failures that show while a cluster is disposed. An exception from <c>await using</c> would replace
/// an earlier failure of the test, so they are kept until the test method has ended.
/// </summary>
public static class LateFailures
{
    private static readonly AsyncLocal<List<string>?> OfTest = new();

    /// <summary>Fails the running test at its end. Outside a test method, throws at once.</summary>
    public static void ReportKilled(IReadOnlyCollection<string> members, string logs)
    {
        if (members.Count == 0) return;
        string failure = $"{string.Join(", ", members)} ignored SIGTERM for {Poll.Limit} and had to be killed; the logs are in {logs}";
        List<string> failures = OfTest.Value ?? throw new InvalidOperationException(failure);
        lock (failures) failures.Add(failure);
    }

    public static void BeginTest() => OfTest.Value = [];

    public static void EndTest()
    {
        List<string>? failures = OfTest.Value;
        OfTest.Value = null;
        if (failures is { Count: > 0 }) throw new InvalidOperationException(string.Join('\n', failures));
    }
}
