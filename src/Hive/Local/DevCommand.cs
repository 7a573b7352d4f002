using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Hosting;
using Hive.Platform.Certificates;
using Hive.Queen;
using Hive.Terminal;
using Microsoft.Extensions.Logging;

namespace Hive.Local;

/// <summary>
/// <c>hive dev</c>: runs a queen and a drone in one process, for trying Hive out. The state is
/// kept, unless the user requests otherwise.
/// </summary>
internal static class DevCommand
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private static readonly Option<string> Data = new("--data")
    {
        Description = "Folder for the data",
        DefaultValueFactory = _ => ".hive/dev",
    };
    private static readonly Option<int> Api = new("--api-port")
    {
        Description = "Port of the Kubernetes API",
        DefaultValueFactory = _ => 6443,
    };
    private static readonly Option<int> Etcd = new("--etcd-port")
    {
        Description = "Port of the etcd API (TLS)",
        DefaultValueFactory = _ => 2379,
    };
    private static readonly Option<int> EtcdPlain = new("--etcd-plain-port")
    {
        Description = "Port of the etcd API without TLS and credentials, on loopback; 0 for none",
    };
    private static readonly Option<int> DronePort = new("--drone-port")
    {
        Description = "Port of the drone",
        DefaultValueFactory = _ => 10250,
    };
    private static readonly Option<string> Runtime = new("--runtime")
    {
        Description = "auto, docker, containerd or process",
        DefaultValueFactory = _ => "auto",
    };
    private static readonly Option<string?> Policy = new("--audit-policy")
    {
        Description = "Write an audit log by this Kubernetes audit policy, to the folder audit of the data",
    };
    private static readonly Option<bool> Everywhere = new("--listen-everywhere")
    {
        Description = "Accept clients with certificates on all IPv4 addresses, not only on loopback. A container needs it to publish ports",
    };
    private static readonly Option<bool> Fresh = new("--fresh") { Description = "Delete the data of the last run first" };
    private static readonly Option<LogLevel> Level = new("--log-level")
    {
        Description = "Debug, Information, Warning or Error",
        DefaultValueFactory = _ => LogLevel.Warning,
    };

    public static Command Create()
    {
        var command = new Command("dev", "Run a queen and a drone in one process")
        {
            Data,
            Api,
            Etcd,
            EtcdPlain,
            DronePort,
            Runtime,
            Policy,
            Everywhere,
            Fresh,
            Level,
            LogOption.Form,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() => RunAsync(parsed, cancellation), cancellation));
        return command;
    }

    private static Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        long start = Stopwatch.GetTimestamp();
        string data = parsed.GetValue(Data) ?? ".hive/dev";
        int plain = parsed.GetValue(EtcdPlain);
        ClusterFile cluster = ClusterFile.Single("hive-dev", data, parsed.GetValue(Api), parsed.GetValue(Etcd), plain,
            parsed.GetValue(DronePort), parsed.GetValue(Runtime) ?? "auto");
        cluster.AuditPolicy = parsed.GetValue(Policy);
        if (parsed.GetValue(Fresh))
        {
            DataFolders.NameVolumes(cluster.DataFolder);
            DataFolders.Delete(cluster.DataFolder);
        }
        WritableFolder.Ensure(cluster.DataFolder, WritableFolder.ByOption);
        CertificateFolder certificates = ClusterCertificates.Ensure(cluster, TimeProvider.System.GetUtcNow());
        string profile = ClusterCertificates.WriteClients(cluster, certificates).Profile, advice = ShellSetup.Prepare(cluster);
        return Lifetime.RunAsync(lifetime => ServeAsync(parsed, cluster, profile, advice, start, lifetime), cancellation);
    }

    private static async Task<int> ServeAsync(
        ParseResult parsed, ClusterFile cluster, string profile, string advice, long start, Lifetime lifetime)
    {
        using IDisposable? traces = Traces.Start("hive-dev", cluster.Name);
        using ILoggerFactory loggers = Logs.Create(parsed.GetValue(Level), parsed.GetValue(LogOption.Form) ?? Logs.Text);
        try
        {
            QueenEntry queen = cluster.Queens[0];
            DroneEntry drone = cluster.Drones[0];
            await using QueenHost queens = await QueenHost.StartAsync(cluster, queen, Path.Combine(cluster.DataFolder, queen.Name),
                loggers, lifetime.Stop, parsed.GetValue(Everywhere) ? IPAddress.Any : null);
            await using DroneHost drones = await DroneHost.StartAsync(cluster, drone, Path.Combine(cluster.DataFolder, drone.Name), true,
                loggers, Output.Lines, lifetime.Stop);
            Task<Exception> failure = await Task.WhenAny(queens.Failure, drones.Failure,
                WhenReadyAsync(profile, drone.Name, start, advice, lifetime.Stop));
            if (failure == queens.Failure || failure == drones.Failure)
            {
                return await Serving.UntilStoppedAsync("hive dev", failure, lifetime, loggers);
            }
            return await Serving.UntilStoppedAsync("hive dev", Task.WhenAny(queens.Failure, drones.Failure)
                .Unwrap(), lifetime, loggers);
        }
        catch (Exception refused) when (refused is QueenStartException or QueenDismissedException)
        {
            throw new UsageException($"the queen cannot start: {refused.Message}");
        }
    }

    /// <summary>
    /// Prints a message when the node is Ready. The return value is not used; it only has the type
    /// of the other tasks.
    /// </summary>
    private static async Task<Exception> WhenReadyAsync(
        string profileFile, string node, long start, string advice, CancellationToken cancellation)
    {
        ClientProfile profile = ClientProfile.Load(profileFile);
        using KubernetesClient client = KubernetesClient.Connect(profile);
        try
        {
            while (!await IsReadyAsync(client, node, cancellation)) await Task.Delay(Poll, TimeProvider.System, cancellation);
            Console.WriteLine($"[{Stopwatch.GetElapsedTime(start).TotalSeconds,6:0.00} s] {node} is Ready. Ctrl-C stops.");
            Output.Lines(advice);
        }
        catch (OperationCanceledException)
        {
            // Stopped before the node was ready.
        }
        return new OperationCanceledException();
    }

    private static async Task<bool> IsReadyAsync(KubernetesClient client, string node, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync($"/api/v1/nodes/{node}", cancellation);
        return answer.Ok && (answer.Body?["status"]?["conditions"] as JsonArray)?.Any(
            c => (string?)c?["type"] == "Ready" && (string?)c["status"] == "True") == true;
    }
}
