using System.CommandLine;
using System.Net;
using Hive.Configuration;
using Hive.Context;
using Hive.Local;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Terminal;

namespace Hive.Installation;

/// <summary>
/// <c>hive install</c>: installs the queens and drones of this machine as systemd services. Running
/// it with a newer binary is an upgrade.
/// </summary>
internal static class InstallCommand
{
    private static readonly InstalledClusterFile Installed = InstalledClusterFile.OfThisMachine;

    private static readonly Option<string?> File = new("--cluster")
    {
        Description =
            "Cluster file to install; its certificates must be in the folder that it names (default: the installed file, otherwise one queen and one drone on this machine)",
    };
    private static readonly Option<string?> Address = new("--address")
    {
        Description = "For a new cluster: the address at which other machines can reach this one",
    };
    private static readonly Option<string[]> Names = new("--name")
    {
        Description = "Members to run on this machine (default: all members with an address of this machine)",
        AllowMultipleArgumentsPerToken = true,
    };
    private static readonly Option<string> Root = new("--root")
    {
        Description = "Install only the program and its units below this folder, without a cluster, to build a package or an image",
        DefaultValueFactory = _ => "/",
    };
    private static readonly Option<string> Prefix = new("--prefix")
    {
        Description = "Where to install the program. A packaged program uses /usr",
        DefaultValueFactory = _ => InstalledFiles.PrefixOf(HiveProgram.Executable),
    };

    public static Command Create()
    {
        var command = new Command("install", "Run the queens and drones of this machine as systemd services. Run it again to upgrade them")
        {
            File,
            Address,
            Names,
            Root,
            Prefix,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() => RunAsync(parsed, cancellation), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        string root = Path.GetFullPath(parsed.GetValue(Root) ?? "/");
        var files = new InstalledFiles(root, parsed.GetValue(Prefix) ?? "/usr/local", parsed.RootCommandResult.Command);
        if (root != "/")
        {
            Write(files);
            Console.WriteLine($"installed below {root}; nothing was started");
            return 0;
        }
        CheckMachine();
        return await StartServicesAsync(files, parsed.GetValue(File), parsed.GetValue(Address), parsed.GetValue(Names) ?? [], cancellation);
    }

    /// <summary>Whether services can be installed here.</summary>
    /// <exception cref="UsageException">They cannot.</exception>
    public static void CheckMachine()
    {
        if (!Systemctl.IsHere)
        {
            throw new UsageException("systemd does not run this machine; `hive install --root FOLDER` only writes the files");
        }
        if (Environment.UserName != "root") throw new UsageException("an installation needs root: run it with sudo");
    }

    /// <summary>Makes the members of a cluster file services, for a machine that has just joined.</summary>
    public static Task<int> OfJoinedAsync(ParseResult parsed, string clusterFile, CancellationToken cancellation) =>
        StartServicesAsync(new InstalledFiles("/", InstalledFiles.PrefixOf(HiveProgram.Executable), parsed.RootCommandResult.Command),
            clusterFile == InstalledPaths.ClusterFile ? null : clusterFile, address: null, names: [], cancellation);

    private static async Task<int> StartServicesAsync(
        InstalledFiles files, string? clusterFile, string? address, string[] names, CancellationToken cancellation)
    {
        string? file = clusterFile ?? Array.Find([InstalledPaths.ClusterFile, Installed.Joined], System.IO.File.Exists);
        ClusterFile source = file is null ? NewCluster.At(address ?? "127.0.0.1") : Existing(file, address);
        bool isInPlace = clusterFile is null && file == InstalledPaths.ClusterFile;
        ClusterFile cluster = isInPlace ? source : source with { Data = InstalledPaths.StateFolder, AuditPolicy = source.AuditPolicyFile };
        IReadOnlyList<string> units = Units(source, cluster, names, isNew: file is null);
        string[] keys = InstalledKeys.FilesToCopy(
            ClusterCertificates.FolderOf(source), ClusterCertificates.FolderOf(cluster), TimeProvider.System.GetUtcNow());
        cancellation.ThrowIfCancellationRequested();
        // Nothing is written before this line, so that a refused attempt cannot block the next.
        await Systemctl.StopUpgradeAsync();
        files.ForgetUpgrade();
        Write(files);
        if (!isInPlace) TakeOver(keys, cluster, isNew: file is null);
        if (file is not null && Path.GetFullPath(file) == Installed.Joined) Installed.LinkJoined();
        files.AllowApiAddress(cluster.ApiAddress is not null);
        files.DelegateSubgroup(true);
        files.CreateBackupFolder();
        await Systemctl.RunAsync("daemon-reload");
        foreach (string unit in units)
        {
            await Systemctl.RunAsync("enable", unit);
            files.SyncEnabledUnits();
            await Systemctl.RunAsync("restart", unit);
            Console.WriteLine($"{unit} runs");
        }
        Output.Lines($"""

            The cluster file is {InstalledPaths.ClusterFile}; state and certificates are in {InstalledPaths.StateFolder}.
              {ShellCommand.Of($"journalctl -u {units[0]}")}
            {(cluster.StoreOnly ? "  hive status"
            : cluster.Queens.Any(queen => units.Contains(SystemdUnits.Instance(SystemdUnits.Queen, queen.Name))) ? $"""
              {ShellCommand.Of($"export KUBECONFIG={InstalledPaths.StateFolder}/kubeconfig")}
              hive status
              hive token create --queen    (prints the line by which another machine joins as a queen; without --queen as a drone)
            """ : "")}
            """);
        return 0;
    }

    /// <summary>The address of the first attempt is accepted, so that the same command continues after a failure.</summary>
    private static ClusterFile Existing(string file, string? address)
    {
        ClusterFile cluster = ClusterOption.Load(file);
        return address is null || cluster.Queens.Any(queen => queen.Api == OneMachine(address).Queens[0].Api)
            ? cluster
            : throw new UsageException(
                "--address is only for a new cluster, but this machine already has one; change the addresses in the cluster file");
    }

    private static void Write(InstalledFiles files)
    {
        files.WriteProgram(HiveProgram.Executable);
        files.WriteTexts();
    }

    /// <summary>
    /// Copies the cluster file and its certificates to the place where the services expect them.
    /// Never copies the state.
    /// </summary>
    private static void TakeOver(string[] keys, ClusterFile installed, bool isNew)
    {
        PrivateFiles.CreateFolder(installed.DataFolder);
        string to = ClusterCertificates.FolderOf(installed).Path;
        if (keys.Length > 0)
        {
            PrivateFiles.CreateFolder(to);
            foreach (string file in keys)
            {
                string copy = Path.Combine(to, Path.GetFileName(file));
                WholeFiles.Write(copy, SystemFile.ReadBytes(file), System.IO.File.GetUnixFileMode(file));
            }
            if (new CertificateFolder(to).Has(ClusterCertificates.Admin))
            {
                ClusterCertificates.WriteClients(installed, new CertificateFolder(to));
            }
        }
        if (isNew) ClusterCertificates.WriteClients(installed, ClusterCertificates.Ensure(installed, TimeProvider.System.GetUtcNow()));
        WholeFiles.CreateFolder(InstalledPaths.ClusterFolder);
        WholeFiles.Write(InstalledPaths.ClusterFile, installed.ToJson() + "\n", WholeFiles.Public);
    }

    /// <summary>
    /// One queen and one drone, for a machine without a cluster file. More can be added later.
    /// </summary>
    internal static ClusterFile OneMachine(string address = "127.0.0.1") => IPAddress.TryParse(address, out IPAddress? parsed)
        ? ClusterFile.Single("hive", InstalledPaths.StateFolder, apiPort: 6443, etcdPort: 2379, plainPort: 0, dronePort: 10250, "auto",
            peerPort: 2380, address: parsed.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6 ? $"[{parsed}]" : address)
        : throw new UsageException($"\"{address}\" is not an IP address");

    private static IReadOnlyList<string> Units(ClusterFile source, ClusterFile cluster, string[] names, bool isNew)
    {
        bool IsHere(string name, string address) =>
            names.Length == 0 ? LocalEntry.IsOfThisMachine(address) : names.Contains(name, StringComparer.Ordinal);
        foreach (string name in names)
        {
            if (cluster.Queens.All(q => q.Name != name) && cluster.Drones.All(d => d.Name != name))
            {
                throw new UsageException($"the cluster file contains no \"{name}\"");
            }
        }
        string[] queens = [.. cluster.Queens.Where(q => IsHere(q.Name, q.Home)).Select(q => q.Name)],
            drones = [.. cluster.Drones.Where(d => IsHere(d.Name, d.Listen)).Select(d => d.Name)];
        if (queens.Length + drones.Length == 0)
        {
            throw new UsageException("no member in the cluster file has an address of this machine; select members with --name");
        }
        CheckLeavesNoData(source.DataFolder, cluster.DataFolder, queens.Concat(drones));
        CertificateFolder certificates = ClusterCertificates.FolderOf(source);
        bool LacksCertificate(string name) => !certificates.Has(name) && !ClusterCertificates.FolderOf(cluster).Has(name);
        if (!isNew && !cluster.IsOnLoopback && queens.Concat(drones).FirstOrDefault(LacksCertificate) is { } without)
        {
            throw new UsageException(
                $"there is no certificate for {without} in {certificates.Path}; run `hive certs` on the machine with the key of the certificate authority, and copy the files here");
        }
        return [.. queens.Select(name => SystemdUnits.Instance(SystemdUnits.Queen, name)),
            .. drones.Select(name => SystemdUnits.Instance(SystemdUnits.Drone, name))];
    }

    /// <summary>The services use only the installation's folder, and state and volumes are not copied there.</summary>
    /// <exception cref="UsageException">A member would start without its data.</exception>
    internal static void CheckLeavesNoData(string from, string to, IEnumerable<string> members)
    {
        static bool IsFilled(string folder) => Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any();
        foreach (string member in members)
        {
            string old = Path.Combine(from, member), installed = Path.Combine(to, member);
            bool hasData = IsFilled(Path.Combine(old, "snapshots")) || IsFilled(Path.Combine(old, "claims"));
            if (!hasData || IsFilled(installed)) continue;
            throw new UsageException($"{member} has data in {old}, but its service would use {installed}. "
                + "Stop it, move or mount the folder there, and run this command again");
        }
    }
}
