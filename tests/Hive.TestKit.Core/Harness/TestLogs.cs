namespace Hive.Testing;

/// <summary>Keeps the logs of clusters and engines. Those of a class that passed are deleted when it ends.</summary>
public static class TestLogs
{
    /// <summary>Creates a folder for the logs of the running test class. The name must be unique in the class.</summary>
    public static string CreateFolder(string name) =>
        Directory.CreateDirectory(Path.Combine(TestRun.Logs, TestRun.Class?.Name ?? "", name)).FullName;

    public static void Delete(RunningClass passed)
    {
        string folder = Path.Combine(TestRun.Logs, passed.Name);
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }
}
