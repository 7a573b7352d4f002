using System.CommandLine;
using Hive.Configuration;
using Hive.Context;
using Hive.Drone.Shell;
using Hive.Hosting;
using Hive.Local;
using Hive.Platform;
using Hive.Terminal;

namespace Hive.Installation;

/// <summary>
/// <c>hive uninstall</c>: reverts <c>hive install</c>. Deletes the cluster's state only if
/// requested.
/// </summary>
internal static class UninstallCommand
{
    private static readonly Option<bool> Purge = new("--purge")
    {
        Description = "Also delete the data, the certificates and the pods of this machine",
    };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask before volumes are deleted" };
    private static readonly Option<string> Root = new("--root")
    {
        Description = "Folder below which Hive was installed",
        DefaultValueFactory = _ => "/",
    };
    private static readonly Option<string> Prefix = new("--prefix")
    {
        Description = "Where the program was installed. A packaged program uses /usr",
        DefaultValueFactory = _ => InstalledFiles.PrefixOf(HiveProgram.Executable),
    };

    public static Command Create()
    {
        var command = new Command("uninstall", "Stop and remove the services of this machine, and the program")
        {
            Purge, Yes, Root, Prefix,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() => RunAsync(parsed, cancellation), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        string root = Path.GetFullPath(parsed.GetValue(Root) ?? "/");
        var files = new InstalledFiles(root, parsed.GetValue(Prefix) ?? "/usr/local", parsed.RootCommandResult.Command);
        bool purge = parsed.GetValue(Purge);
        string state = files.Real(InstalledPaths.StateFolder);
        if (purge && !AgreesToLoseVolumes(state, parsed.GetValue(Yes))) return CommandContext.Misused;
        if (root == "/" && Systemctl.IsHere) await StopAsync(purge, cancellation);
        new PodLogFolders(files.Real("/var/log")).RemoveAll(InstalledPaths.StateFolder);
        if (purge)
        {
            DataFolders.Delete(state);
            DataFolders.Delete(files.Real(InstalledPaths.ClusterFolder));
        }
        files.ForgetUpgrade();
        FileTree.Delete(files.Real(InstalledPaths.UpgradeBell));
        files.AllowApiAddress(false);
        files.DelegateSubgroup(false);
        // The program goes last, so that the command can be repeated if a mount stopped the purge.
        if (!files.IsPackaged) files.RemoveAll();
        if (root == "/" && Systemctl.IsHere) await Systemctl.RunAsync("daemon-reload");
        if (files.IsPackaged) Console.WriteLine("the program was installed as a package; remove it with `apt remove hive`");
        Console.WriteLine(purge || !Directory.Exists(state)
            ? $"Hive was removed{(files.IsPackaged ? " except for its package" : " completely")}"
            : $"The services were removed. The state in {state} and the cluster file {files.Real(InstalledPaths.ClusterFile)} were kept; `hive uninstall --purge` deletes them");
        return 0;
    }

    /// <summary>A script gives its consent by <c>--purge</c>, as in earlier releases.</summary>
    private static bool AgreesToLoseVolumes(string state, bool yes)
    {
        bool hasVolumes = DataFolders.NameVolumes(state);
        if (!hasVolumes || yes || Console.IsInputRedirected) return true;
        return Confirmation.Ask("`hive volume list` shows their claims. Delete them?", "nothing was removed");
    }

    private static async Task StopAsync(bool purge, CancellationToken cancellation)
    {
        await Systemctl.StopUpgradeAsync();
        // Remove drones first, so that they can still report the end of their pods to the queens.
        foreach (string template in new[] { SystemdUnits.Drone, SystemdUnits.Queen })
        {
            foreach (string unit in await Systemctl.InstancesAsync(template))
            {
                await Systemctl.RunAsync("disable", "--now", unit);
                Console.WriteLine($"stopped {unit}");
                if (purge && template == SystemdUnits.Drone) await RemovePodsAsync(unit, cancellation);
                else if (template == SystemdUnits.Drone) EndTunnel(NameOf(unit));
            }
        }
    }

    /// <summary>Removes the drone's pods. Otherwise they would continue to run without it.</summary>
    private static async Task RemovePodsAsync(string unit, CancellationToken cancellation)
    {
        string name = NameOf(unit);
        ClusterFile cluster = ClusterOption.Load(InstalledPaths.ClusterFile);
        if (cluster.Drones.FirstOrDefault(d => d.Name == name) is not { } drone) return;
        await DroneHost.RemovePodsAsync(cluster, drone, Path.Combine(cluster.DataFolder, name), cancellation);
        Console.WriteLine($"removed the pods of {name}");
    }

    /// <summary>The drone's wireguard-go outlives its service. A broken installation must still be removable.</summary>
    private static void EndTunnel(string name)
    {
        try
        {
            ClusterFile cluster = ClusterOption.Load(InstalledPaths.ClusterFile);
            if (cluster.Drones.FirstOrDefault(d => d.Name == name) is not { } drone) return;
            DroneHost.EndTunnel(cluster, drone, Path.Combine(cluster.DataFolder, name));
        }
        catch (Exception failure) when (failure is UsageException or IOException)
        {
            Console.WriteLine($"if {name} has a device of WireGuard, it stays until the next reboot: {failure.Message}");
        }
    }

    private static string NameOf(string unit) => unit[(unit.IndexOf('@', StringComparison.Ordinal) + 1)..^".service".Length];
}
