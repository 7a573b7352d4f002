using System.CommandLine;
using Hive.Configuration;
using Hive.Context;
using Hive.Hosting;
using Hive.Installation;
using Hive.Terminal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Local.Joining;

/// <summary>
/// <c>hive join</c>: makes this machine a drone or a queen of a cluster, with the line that <c>hive
/// token create</c> has printed. If it is run again, it uses the existing certificate. A drone that the
/// queens no longer accept gets a new one for the token.
/// </summary>
internal static class JoinCommand
{
    private static readonly Argument<string> Queens = new("queens")
    {
        Description = "ADDRESS:PORT of the Kubernetes API of the queens, separated by commas",
    };
    private static readonly Option<bool> AsQueen = new("--queen") { Description = "Become a queen. Needs a token for queens" };
    private static readonly Option<string?> Token = new("--token") { Description = "Join token. Needed the first time, and if a drone needs a new certificate" };
    private static readonly Option<string> Authority = new("--authority")
    {
        Description = "Hash of the cluster's certificate authority",
        Required = true,
    };
    private static readonly Option<string?> Name = new("--name")
    {
        Description = "Name of the node or queen (default: that of this machine)",
    };
    private static readonly Option<string?> Data = new("--data")
    {
        Description = "Folder for the data of this machine (default: /var/lib/hive as root, else ~/.hive/joined). "
            + "With --install, the services always use /var/lib/hive",
    };
    private static readonly Option<string?> Drone = new("--drone")
    {
        Description = "With --queen: also run pods on this machine, as a node with this name. Otherwise the same as --name",
    };
    private static readonly Option<string?> Listen = new("--listen")
    {
        Description = "ADDRESS:PORT where queens reach this drone (default: the address that leads to the queens, port 10250)",
    };
    private static readonly Option<string> Runtime = new("--runtime")
    {
        Description = "How this drone runs pods: auto, docker, containerd or process",
        DefaultValueFactory = _ => "auto",
    };
    private static readonly Option<string?> Peer = new("--peer")
    {
        Description = "ADDRESS:PORT where the other queens reach this one (default: port 2380)",
    };
    private static readonly Option<string?> Etcd = new("--etcd")
    {
        Description = "ADDRESS:PORT where etcd clients reach this queen (default: port 2379)",
    };
    private static readonly Option<string?> Api = new("--api")
    {
        Description = "ADDRESS:PORT where Kubernetes clients and drones reach this queen (default: port 6443)",
    };

    private static readonly Option<bool> Install = new("--install")
    {
        Description = "Run as services of systemd from now on, as `hive install` does",
    };

    public static Command Create()
    {
        var command = new Command("join",
            "Add this machine to a cluster as a drone or a queen, with the command that `hive token create` printed")
        {
            Queens, AsQueen, Token, Authority, Name, Data, Listen, Runtime, Drone, Peer, Etcd, Api, Install,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(async () =>
        {
            bool installs = parsed.GetValue(Install);
            if (installs) InstallCommand.CheckMachine();
            bool isQueen = parsed.GetValue(AsQueen);
            string? name = parsed.GetValue(Name) ?? (isQueen ? null : parsed.GetValue(Drone));
            var place = new JoinPlace(Path.GetFullPath(parsed.GetValue(Data) ?? DefaultFolder()),
                name ?? Environment.MachineName.ToLowerInvariant());
            string? wanted = parsed.GetValue(isQueen ? Drone : Name);
            if (place.HasJoined) place.CheckIsSame(parsed.GetValue(Authority), isQueen ? place.Name : null, wanted);
            else if (installs) JoinPlace.CheckKeepsDrone(isQueen ? wanted : place.Name);
            string file = place.HasJoined ? place.CurrentFile() : place.ClusterFile;
            if (isQueen)
            {
                if (!place.HasJoined)
                {
                    JoinTarget target = await FindAsync(parsed, place, cancellation);
                    QueenEntry queen = QueenJoin.EntryOf(target, place.Name, parsed.GetValue(Peer),
                        parsed.GetValue(Etcd), parsed.GetValue(Api));
                    DroneEntry? drone = parsed.GetValue(Drone) is { } node
                        ? DroneJoin.EntryOf(target, node, parsed.GetValue(Listen), parsed.GetValue(Runtime) ?? "auto")
                        : null;
                    await QueenJoin.RunAsync(target, place, queen, drone, cancellation);
                }
                else if (parsed.GetValue(Token) is not null)
                {
                    await JoinWatch.CheckIsMemberAsync(file, place.Name, cancellation);
                }
                if (installs) return await InstallAsync(parsed, file, place.Name, cancellation);
                TellHowToGoOn();
                ClusterFile joined = ClusterOption.Load(file);
                return await HostCommands.RunJoinedAsync(joined, joined.Queens.First(queen => queen.Name == place.Name), cancellation);
            }
            if (!place.HasJoined)
            {
                JoinTarget target = await FindAsync(parsed, place, cancellation);
                await DroneJoin.RunAsync(target, place,
                    DroneJoin.EntryOf(target, place.Name, parsed.GetValue(Listen), parsed.GetValue(Runtime) ?? "auto"), cancellation);
            }
            else if (parsed.GetValue(Token) is not null)
            {
                await DroneRejoin.RunAsync(place, parsed.GetValue(Listen), () => FindAsync(parsed, place, cancellation), cancellation);
            }
            ClusterFile present = ClusterOption.Load(file);
            WarnOfUnusedOptions(parsed, present);
            KeepAddresses(parsed, present, installs);
            if (installs) return await InstallAsync(parsed, file, queen: null, cancellation);
            TellHowToGoOn();
            ClusterFile cluster = ClusterOption.Load(file);
            return await HostCommands.RunJoinedAsync(cluster, cluster.Drones[0], cancellation);
        }, cancellation));
        return command;
    }

    private static async Task<int> InstallAsync(ParseResult parsed, string file, string? queen, CancellationToken cancellation)
    {
        int code = await InstallCommand.OfJoinedAsync(parsed, file, cancellation);
        return code != 0 ? code : await JoinWatch.AwaitAsync(ClusterOption.Load(InstalledPaths.ClusterFile), queen, cancellation);
    }

    /// <summary>A drone does not refuse these, because its owner may start it with the same line each time.</summary>
    private static void WarnOfUnusedOptions(ParseResult parsed, ClusterFile cluster)
    {
        foreach (Option<string?> option in new[] { Peer, Etcd, Api })
        {
            if (parsed.GetValue(option) is not null) ConsoleReporter.Instance.Warn($"{option.Name} has no effect without --queen");
        }
        if (parsed.GetValue(Drone) is { } wanted && cluster.Drones is [var drone] && drone.Name != wanted)
        {
            ConsoleReporter.Instance.Warn($"--drone has no effect, because this node has the name {drone.Name}");
        }
    }

    /// <summary>In a cloud, the cluster file has only the queens' private addresses. So the drone also gets those of the line.</summary>
    private static void KeepAddresses(ParseResult parsed, ClusterFile cluster, bool installs)
    {
        Uri[] given = JoinTarget.AddressesOf(parsed.GetValue(Queens) ?? "");
        string data = installs ? InstalledPaths.StateFolder : cluster.DataFolder;
        InstallCommand.CheckLeavesNoData(cluster.DataFolder, data, cluster.Drones.Select(drone => drone.Name));
        foreach (DroneEntry drone in cluster.Drones)
        {
            new KnownQueens(cluster, Path.Combine(data, drone.Name), NullLogger.Instance).Learn(given);
        }
    }

    private static void TellHowToGoOn() =>
        Console.Error.WriteLine(
            "Ctrl-C stops it, and the same line starts it again, without the token. `hive install` makes it a service that starts with the machine.");

    private static string DefaultFolder() =>
        Environment.UserName == "root"
            ? "/var/lib/hive"
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".hive", "joined");

    private static async Task<JoinTarget> FindAsync(ParseResult parsed, JoinPlace place, CancellationToken cancellation)
    {
        foreach (string name in place.HasJoined ? [] : new[] { place.Name, parsed.GetValue(Drone) }.OfType<string>())
        {
            if (FoundingRules.NameProblem(name) is { } problem) throw new UsageException(problem);
        }
        JoinTarget target = await JoinTarget.FindAsync(parsed.GetValue(Queens) ?? "", parsed.GetValue(Authority) ?? "",
            parsed.GetValue(Token), cancellation);
        place.CheckIsFree(target.Authority);
        // The installation copies the certificates there.
        if (parsed.GetValue(Install)) (place with { Folder = InstalledPaths.StateFolder }).CheckIsFree(target.Authority);
        return target;
    }
}
