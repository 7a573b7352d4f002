using System.CommandLine;
using Hive.Configuration;
using Hive.Context;
using Hive.Hosting;
using Hive.Platform;
using Hive.Queen;
using Hive.Terminal;
using Microsoft.Extensions.Logging;

namespace Hive.Local;

/// <summary>
/// Runs the daemons: <c>hive queen</c>, <c>hive drone</c>, and <c>hive larve [--queen]</c>, which
/// can be either.
/// </summary>
internal static class HostCommands
{
    private static readonly Option<string?> Name = new("--name")
    {
        Description =
            "Name of the member in the cluster file (default: the first one with an address of this machine that is not running yet)",
    };
    private static readonly Option<string?> Data = new("--data")
    {
        Description = "Folder for its data (default: a folder with its name in the data folder of the cluster)",
    };
    private static readonly Option<bool> RemovePods = new("--remove-pods-at-exit")
    {
        Description = "Stop the pods when the drone stops. Without this option they keep running",
    };
    private static readonly Option<LogLevel> Level = new("--log-level")
    {
        Description = "Debug, Information, Warning or Error",
        DefaultValueFactory = _ => LogLevel.Information,
    };

    public static Command CreateQueen()
    {
        var command = new Command("queen", "Run a queen, which stores the state, answers requests and makes decisions")
        {
            ClusterOption.File,
            Name,
            Data,
            Level,
            LogOption.Form,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() => RunQueenAsync(parsed, cancellation), cancellation));
        return command;
    }

    public static Command CreateDrone()
    {
        var command = new Command("drone", "Run a drone, which runs pods")
            { ClusterOption.File, Name, Data, RemovePods, Level, LogOption.Form };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() => RunDroneAsync(parsed, cancellation), cancellation));
        return command;
    }

    public static Command CreateLarve()
    {
        var queen = new Option<bool>("--queen") { Description = "Run a queen, not a drone" };
        var command = new Command("larve", "Run a drone, or with --queen a queen. Needs no options on a single machine")
        {
            queen,
            ClusterOption.File,
            Name,
            Data,
            RemovePods,
            Level,
            LogOption.Form,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(
            () => parsed.GetValue(queen) ? RunQueenAsync(parsed, cancellation) : RunDroneAsync(parsed, cancellation), cancellation));
        return command;
    }

    private static Task<int> RunQueenAsync(ParseResult parsed, CancellationToken cancellation) =>
        HostAsync(parsed, async (cluster, lifetime, loggers) =>
        {
            QueenEntry self =
                cluster.FindQueen(parsed.GetValue(Name) ?? LocalEntry.Choose("queen", cluster.Queens.Select(q => (q.Name, q.Listens))));
            await LocalEntry.EnsureCertificateAsync(cluster, self.Name, lifetime.Stop);
            return await ServeAsync(cluster, self, parsed.GetValue(Data) ?? Path.Combine(cluster.DataFolder, self.Name),
                beside: null, lifetime, loggers);
        }, cancellation);

    private static Task<int> RunDroneAsync(ParseResult parsed, CancellationToken cancellation) =>
        HostAsync(parsed, async (cluster, lifetime, loggers) =>
        {
            DroneEntry self = cluster.FindDrone(parsed.GetValue(Name)
                ?? LocalEntry.Choose("drone", cluster.Drones.Select(d => (d.Name, new[] { d.Listen }))));
            await LocalEntry.EnsureCertificateAsync(cluster, self.Name, lifetime.Stop);
            string data = parsed.GetValue(Data) ?? Path.Combine(cluster.DataFolder, self.Name);
            using IDisposable? traces = Traces.Start("hive-drone", self.Name);
            await using DroneHost host = await DroneHost.StartAsync(cluster, self, data, parsed.GetValue(RemovePods),
                loggers, Output.Lines, lifetime.Stop);
            return await Serving.UntilStoppedAsync(self.Name, host.Failure, lifetime, loggers);
        }, cancellation);

    /// <summary>Runs the drone of a machine that has joined a cluster.</summary>
    public static Task<int> RunJoinedAsync(ClusterFile cluster, DroneEntry self, CancellationToken cancellation) =>
        Lifetime.RunAsync(async lifetime =>
        {
            using ILoggerFactory loggers = Logs.Create(LogLevel.Information, Logs.Text);
            using IDisposable? traces = Traces.Start("hive-drone", self.Name);
            return await ServeDroneAsync(cluster, self, lifetime, loggers);
        }, cancellation);

    private static async Task<int> ServeDroneAsync(ClusterFile cluster, DroneEntry self, Lifetime lifetime, ILoggerFactory loggers)
    {
        await using DroneHost host = await DroneHost.StartAsync(cluster, self, Path.Combine(cluster.DataFolder, self.Name),
            removePodsAtExit: false, loggers, Output.Lines, lifetime.Stop);
        return await Serving.UntilStoppedAsync(self.Name, host.Failure, lifetime, loggers);
    }

    /// <summary>Runs the queen of a machine that has joined a cluster, and its drone if it has one.</summary>
    public static Task<int> RunJoinedAsync(ClusterFile cluster, QueenEntry self, CancellationToken cancellation) =>
        Lifetime.RunAsync(async lifetime =>
        {
            using ILoggerFactory loggers = Logs.Create(LogLevel.Information, Logs.Text);
            return await ServeAsync(cluster, self, Path.Combine(cluster.DataFolder, self.Name),
                cluster.Drones.FirstOrDefault(), lifetime, loggers);
        }, cancellation);

    /// <param name="beside">A drone in the same process. Null for none.</param>
    private static async Task<int> ServeAsync(
        ClusterFile cluster, QueenEntry self, string data, DroneEntry? beside, Lifetime lifetime, ILoggerFactory loggers)
    {
        using IDisposable? traces = Traces.Start("hive-queen", self.Name);
        try
        {
            await using QueenHost host = await QueenHost.StartAsync(cluster, self, data, loggers, lifetime.Stop);
            if (ServiceManager.Waits) await Task.WhenAny(host.Failure, host.CatchUpAsync(Serving.CatchUpTimeout, lifetime.Stop));
            if (beside is null) return await Serving.UntilStoppedAsync(self.Name, host.Failure, lifetime, loggers);
            await using DroneHost drone = await DroneHost.StartAsync(cluster, beside, Path.Combine(cluster.DataFolder, beside.Name),
                removePodsAtExit: false, loggers, Output.Lines, lifetime.Stop);
            return await Serving.UntilStoppedAsync(self.Name, Task.WhenAny(host.Failure, drone.Failure).Unwrap(), lifetime, loggers);
        }
        catch (QueenDismissedException dismissed)
        {
            int code = Serving.Leave(self.Name, dismissed, loggers);
            return beside is null ? code : await ServeDroneAsync(cluster, beside, lifetime, loggers);
        }
        catch (QueenStartException refused)
        {
            ClusterFile otherKind = cluster with { StoreOnly = !cluster.StoreOnly };
            bool isOtherKind = refused.Message.Contains($"{otherKind.Id}", StringComparison.Ordinal);
            throw new UsageException($"{self.Name} cannot start: " + (isOtherKind
                ? $"the cluster in {data} was founded with another value of \"storeOnly\", which cannot be changed; set it back"
                : refused.Message));
        }
    }

    private static Task<int> HostAsync(
        ParseResult parsed, Func<ClusterFile, Lifetime, ILoggerFactory, Task<int>> serve, CancellationToken cancellation)
    {
        KeptListeners.Inherit();
        bool isPlainLarve = parsed.CommandResult.Command.Name == "larve" && (parsed.GetValue(Name) ?? parsed.GetValue(Data)) is null;
        ClusterFile cluster = isPlainLarve ? LocalEntry.LoadForLarve(parsed) : LocalEntry.Load(parsed);
        return Lifetime.RunAsync(async lifetime =>
        {
            using ILoggerFactory loggers = Logs.Create(parsed.GetValue(Level), parsed.GetValue(LogOption.Form) ?? Logs.Text);
            return await serve(cluster, lifetime, loggers);
        }, cancellation);
    }
}
