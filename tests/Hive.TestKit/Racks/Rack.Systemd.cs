using Hive.Client.Connections;

namespace Hive.TestKit.Racks;

/// <summary>Machines with a systemd and a root folder of their own, on which Hive is installed as an owner does it.</summary>
public sealed partial class Rack
{
    /// <summary>The program under test, as these machines see it.</summary>
    public const string Hive = "/srv/programs/hive";

    /// <summary>The folder that the machines of <see cref="InstallFirstAsync"/> have in common.</summary>
    public const string BackupShare = "/var/backups/hive";

    private const int EmptyPlaces = 6, RoomyMebibytes = 4096;
    private const string RootsPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>Starts machines without Hive. The test can call them from <see cref="Site.TestAddress"/>.</summary>
    public static async Task<Rack> StartEmptyAsync(int count)
    {
        string logs = TestLogs.CreateFolder($"machines-{Path.GetRandomFileName()}");
        var options = new RackOptions(Runtime.Process, Tool.Hive, logs) { DiskMebibytes = RoomyMebibytes, QueenMebibytes = RoomyMebibytes };
        var rack = new Rack(options, _ => { });
        try
        {
            await rack.StartSiteForSystemdAsync(EmptyPlaces);
            await rack.Site.ConnectTestAsync();
            await Task.WhenAll(Enumerable.Range(1, count).Select(rack.SwitchOnAsync));
            return rack;
        }
        catch
        {
            await rack.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts three machines with systemd, and runs <c>hive install</c> on the first one. The others stay empty.</summary>
    public async Task InstallFirstAsync()
    {
        await StartSiteForSystemdAsync(SecondSpare);
        for (int number = 1; number <= Size; number++) await StartWithSystemdAsync(number, _machines, BackupFolder);

        Machine founder = _machines[0];
        (await founder.RunAsync($"{Hive} install --address {Site.Address(founder.Number)}")).Must();
        Directory.CreateDirectory(FirstFiles);
        (await Tool.RunAsync("cp", ["-a", "client.json", "kubeconfig", "pki", FirstFiles], folder: founder.Disk)).Must();
        View = new ClusterView(Site, Profile);
        foreach ((string name, string value) in options.Settings) (await HiveAsync("config", "set", name, value)).Must();
        _hasStarted = true;
    }

    /// <summary>Starts an empty machine after <see cref="InstallFirstAsync"/>. It is not among <see cref="Machines"/>.</summary>
    public Task<Machine> StartSpareAsync(int number) => StartWithSystemdAsync(number, _spares, BackupFolder);

    /// <summary>Boots a machine, which is new unless it was switched off. Returns when systemd has started all units.</summary>
    public async Task SwitchOnAsync(int machine)
    {
        await (Find(machine) is { } known ? known.StartAsync() : StartWithSystemdAsync(machine, _machines));
        ToolResult state = await RunAsync(machine, "systemctl", "is-system-running", "--wait");
        if (state.Output.Trim() is not ("running" or "degraded")) throw new InvalidOperationException($"the state of systemd: {state.All}");
    }

    /// <summary>Cuts the power.</summary>
    public Task SwitchOffAsync(int machine) => MachineAt(machine).StopAsync();

    /// <summary>Cuts the power, and removes the machine with all its files.</summary>
    public async Task EraseAsync(int machine)
    {
        Machine erased = MachineAt(machine);
        await erased.StopAsync();
        await erased.DisposeAsync();
        lock (_machines) _machines.Remove(erased);
    }

    public Machine MachineAt(int number) => Find(number) ?? throw new InvalidOperationException($"there is no machine {number}");

    /// <summary>A file of a running machine, as this process reads it.</summary>
    public string FileOf(int machine, string path) => Path.Join(MachineAt(machine).Root, path);

    /// <summary>Runs a command as root, without the variables of the test.</summary>
    public Task<ToolResult> RunAsync(int machine, params string[] command) => RunAsync(machine, Tool.Timeout, command);

    public Task<ToolResult> RunAsync(int machine, TimeSpan timeout, params string[] command) =>
        MachineAt(machine).RunAsync(["env", "-i", RootsPath, "HOME=/root", .. command], timeout);

    /// <summary>Runs kubectl on an installed machine. It must succeed.</summary>
    public async Task<string> KubectlAsync(int machine, params string[] words)
    {
        // By default kubectl waits 32 s for the schema, which a queen on a busy machine may need to make it.
        string[] patience = words.Contains("apply") ? ["--request-timeout=4m"] : [];
        return (await RunAsync(machine, ["kubectl", "--kubeconfig", "/var/lib/hive/kubeconfig", .. patience, .. words])).Must().Output;
    }

    /// <summary>The client profile that the installation of a machine left there.</summary>
    public ClientProfile ProfileOf(int machine) => ClientProfile.Load(FileOf(machine, "/var/lib/hive/client.json"));

    /// <summary>The id that systemd gave to the present start of a unit. Null if the unit does not run.</summary>
    public string? InvocationOf(int machine, string unit) =>
        new FileInfo(FileOf(machine, $"/run/systemd/units/invocation:{unit}")).LinkTarget;

    private (string Folder, string Path) BackupFolder =>
        (Directory.CreateDirectory(Path.Combine(_folder, "backups")).FullName, BackupShare);

    private Machine? Find(int number)
    {
        lock (_machines) return _machines.Find(machine => machine.Number == number);
    }

    private async Task StartSiteForSystemdAsync(int places)
    {
        Needs.Installed("kubectl", "nft", "mkfs.ext4", "/sbin/init");
        Site = await Site.StartAsync(machines: places);
        Directory.CreateDirectory(options.Logs);
    }

    private async Task<Machine> StartWithSystemdAsync(int number, List<Machine> machines, params (string Folder, string Path)[] shares)
    {
        Machine machine = await AddEmptyAsync(number, machines);
        machine.UseSystemd([(Path.GetDirectoryName(options.Program)!, Path.GetDirectoryName(Hive)!), .. shares]);
        await machine.StartAsync();
        return machine;
    }
}
