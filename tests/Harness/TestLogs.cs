namespace Hive.Testing;

/// <summary>
/// Keeps the logs of clusters and engines. <c>./test</c> deletes those of the classes that passed, and
/// names the others.
/// </summary>
internal static class TestLogs
{
    /// <summary>Creates a folder for the logs of the running test class. The name must be unique in the class.</summary>
    public static string CreateFolder(string name) => Directory.CreateDirectory(Path.Combine(Root, name)).FullName;

    private static string Root => Path.Combine(Path.GetTempPath(), "hive-test-logs");
}
