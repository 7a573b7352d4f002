using System.CommandLine;
using System.Diagnostics;
using Hive.Commands;
using Hive.Composition;

namespace Hive.Local;

/// <summary>
/// <c>hive up</c>: runs this machine's members of a cluster file until Ctrl-C. The state is kept
/// for the next start.
/// </summary>
internal static class UpCommand
{
    public static readonly Option<string> File = new("--cluster")
    {
        Description = "Cluster file",
        DefaultValueFactory = _ => "cluster.json",
    };

    public static Command Create()
    {
        var command = new Command("up", "Start the queens and drones of a cluster file that belong to this machine") { File };
        command.SetAction((parsed, cancellation) => GuardAsync(async () =>
        {
            ClusterFile cluster = ClusterFile.Load(parsed.GetValue(File) ?? "cluster.json");
            Action<string> say = Say(Stopwatch.GetTimestamp());
            await using LocalCluster local = await LocalCluster.StartAsync(cluster, cancellation);
            await local.WaitUntilReadyAsync(say, cancellation);
            TryNext(local);
            return await StayAsync(local, say, cancellation);
        }, cancellation));
        return command;
    }

    /// <summary>Prints text after the number of seconds since the start.</summary>
    public static Action<string> Say(long start) =>
        text => Console.WriteLine($"[{Stopwatch.GetElapsedTime(start).TotalSeconds,6:0.00} s] {text}");

    /// <summary>Prints commands that can be copied to another terminal.</summary>
    public static void TryNext(LocalCluster local)
    {
        string pki = Path.Combine(local.Cluster.DataFolder, "pki");
        string hive = HiveProgram.Path;
        string etcd = string.Join(',', local.Profile.Etcd);
        Console.WriteLine($"""

            Try, in another terminal:
              export KUBECONFIG={local.Kubeconfig}
              kubectl get nodes,pods,services -A -o wide
              kubectl describe node {local.Cluster.Drones.FirstOrDefault()?.Name ?? ""}
              export ETCDCTL_API=3 ETCDCTL_ENDPOINTS={etcd} ETCDCTL_CACERT={pki}/ca.crt ETCDCTL_CERT={pki}/{ClusterCertificates.Admin}.crt ETCDCTL_KEY={pki}/{ClusterCertificates.Admin}.key
              etcdctl put greeting hello
              etcdctl get --prefix /registry/services --keys-only
              etcdctl endpoint status -w table
              export HIVE_PROFILE={Path.Combine(local.Cluster.DataFolder, "client.json")}
              {hive} status
              {hive} get drones
              {hive} task submit hello

            """);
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

    /// <summary>
    /// Converts user errors to one line and exit code 2. Ctrl-C gives 130, unless the command ended
    /// normally.
    /// </summary>
    public static async Task<int> GuardAsync(Func<Task<int>> command, CancellationToken cancellation)
    {
        try
        {
            return await command();
        }
        catch (Exception failure) when (failure is UsageException or Client.Connections.ClientProfileException)
        {
            await Console.Error.WriteLineAsync($"hive: {failure.Message}");
            return CommandContext.Misused;
        }
        catch (Platform.MountsKeptException kept)
        {
            await Console.Error.WriteLineAsync($"hive: {kept.Message}");
            return CommandContext.Failed;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return CommandContext.Interrupted;
        }
    }
}
