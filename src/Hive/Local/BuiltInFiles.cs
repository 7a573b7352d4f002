using System.Text.Json;
using Hive.Configuration;

namespace Hive.Local;

/// <summary>
/// The repository's cluster file and example, compiled into the program so that <c>hive demo</c> and
/// <c>hive up</c> work in any folder.
/// </summary>
internal static class BuiltInFiles
{
    public static string ClusterText => Read("cluster.json");

    public static string Example => Read("example-deployment.yaml");

    /// <summary>Three queens and a drone on loopback, with their data below the current folder.</summary>
    public static ClusterFile Cluster => JsonSerializer.Deserialize(ClusterText, ClusterFileJson.Default.ClusterFile)!;

    private static string Read(string name)
    {
        using var reader = new StreamReader(typeof(BuiltInFiles).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
