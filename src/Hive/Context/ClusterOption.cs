using System.CommandLine;
using Hive.Configuration;
using Hive.Terminal;

namespace Hive.Context;

/// <summary>The option that names a cluster file.</summary>
internal static class ClusterOption
{
    public static readonly Option<string> File = new("--cluster")
    {
        Description = "Cluster file",
        DefaultValueFactory = _ => "cluster.json",
    };

    /// <summary>Whether the user named a cluster file, or the current folder has one.</summary>
    public static bool HasFile(ParseResult parsed) =>
        parsed.GetResult(File) is { Implicit: false } || System.IO.File.Exists("cluster.json");

    /// <summary>Reads a cluster file, and prints its warnings.</summary>
    /// <inheritdoc cref="ClusterFileReader.Load"/>
    public static ClusterFile Load(string file, bool isFounded = false) =>
        ClusterFileReader.Load(file, ConsoleReporter.Instance.Warn, isFounded);
}
