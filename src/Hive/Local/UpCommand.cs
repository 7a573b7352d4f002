using System.CommandLine;
using System.Diagnostics;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform;
using Hive.Terminal;

namespace Hive.Local;

/// <summary>
/// <c>hive up</c>: runs this machine's members of a cluster file until Ctrl-C. The state is kept
/// for the next start.
/// </summary>
internal static class UpCommand
{
    public static Command Create()
    {
        var command = new Command("up", "Start the queens and drones of a cluster file that belong to this machine\n"
            + "Without a cluster.json in the current folder, it first writes one with three queens and a drone") { ClusterOption.File };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(async () =>
        {
            if (!ClusterOption.HasFile(parsed)) WriteBuiltInFile();
            ClusterFile cluster = ClusterOption.Load(parsed.GetValue(ClusterOption.File) ?? "cluster.json");
            Action<string> say = Say(Stopwatch.GetTimestamp());
            await using LocalCluster local = await LocalCluster.StartAsync(cluster, cancellation);
            await local.WaitUntilReadyAsync(say, cancellation);
            Output.Lines(ShellSetup.Prepare(cluster));
            return await StayAsync(local, say, cancellation);
        }, cancellation));
        return command;
    }

    /// <summary>Prints text after the number of seconds since the start.</summary>
    public static Action<string> Say(long start) =>
        text => Console.WriteLine($"[{Stopwatch.GetElapsedTime(start).TotalSeconds,6:0.00} s] {text}");

    /// <summary>Later commands, such as <c>hive doctor</c> and <c>hive recover</c>, need the file too.</summary>
    private static void WriteBuiltInFile()
    {
        string data = BuiltInFiles.Cluster.DataFolder;
        // Three queens must not be founded on top of the state of another cluster with the same name.
        if (Directory.Exists(Path.Combine(data, "pki")))
        {
            string copy = Path.Combine(data, "cluster.json");
            string resume = System.IO.File.Exists(copy) ? ShellCommand.Cite($"hive up --cluster {copy}") : "`hive larve --queen`";
            throw new UsageException($"there is no cluster.json, but {data} holds a cluster. Start it with {resume}, or delete it");
        }
        WritableFolder.Ensure(".", "Change to a folder that you can write, or name a cluster file with --cluster");
        WholeFiles.Write("cluster.json", BuiltInFiles.ClusterText, WholeFiles.Public);
        Console.WriteLine($"wrote {Path.GetFullPath("cluster.json")}: three queens and a drone on this machine");
    }

    /// <summary>Waits for Ctrl-C. Restarts a queen or drone that ends unexpectedly.</summary>
    public static async Task<int> StayAsync(LocalCluster local, Action<string> say, CancellationToken cancellation)
    {
        Console.WriteLine("Running; Ctrl-C stops it.");
        try
        {
            await new Supervisor(local, say).RunAsync(cancellation);
            return 0;
        }
        catch (OperationCanceledException)
        {
            Console.WriteLine("Stopping ...");
            return 0;
        }
    }
}
