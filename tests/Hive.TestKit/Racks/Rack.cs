using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;

namespace Hive.TestKit.Racks;

/// <param name="Program">The <c>hive</c> under test.</param>
/// <param name="Logs">The folder for the logs of all services.</param>
/// <param name="Settings">Settings of the cluster that differ from the defaults.</param>
public sealed record RackOptions(Runtime Runtime, string Program, string Logs, params (string Name, string Value)[] Settings)
{
    /// <summary>True if queens and drones run under <see cref="SlowSyncs"/>, which needs a compiler and a recent kernel.</summary>
    public bool CanSlowSyncs { get; init; }

    /// <summary>The program for commands, if it differs from that of the machines.</summary>
    public string? Client { get; init; }

    /// <summary>The size of each drone's disk, if the usual one is too small.</summary>
    public int? DiskMebibytes { get; init; }

    /// <summary>The same for each queen's disk. On a machine with systemd, that one has the root folder.</summary>
    public int? QueenMebibytes { get; init; }

    /// <inheritdoc cref="Machine.HasTrueClock"/>
    public bool HasTrueClocks { get; init; }

    /// <summary>A limit of memory that the queen and the drone of each machine share.</summary>
    public int? MemberMemoryMebibytes { get; init; }

    /// <summary>A registry that the engines of the first three machines may call without TLS.</summary>
    public string? PlainRegistry { get; init; }
}

/// <summary>A cluster of three machines on a <see cref="Site"/>, each with a queen and a drone. Needs root.</summary>
public sealed partial class Rack(RackOptions options, Action<string> say) : IAsyncDisposable
{
    public const int Size = 3, ApiPort = 6443, EtcdPort = 2379, PeerPort = 2380, DronePort = 10_250;

    /// <summary>The places of further machines, such as a copy of another.</summary>
    public const int Spare = Size + 1, SecondSpare = Size + 2;

    private static readonly TimeSpan CommandLimit = TimeSpan.FromSeconds(45);
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-outages-").FullName;
    private readonly List<Machine> _machines = [], _spares = [];
    private readonly List<Fault> _faults = [];
    private bool _hasStarted;
    private int _begunFaults;

    /// <summary>The folder with the machines' scripts.</summary>
    public static string Files { get; } = Path.Combine(Tool.Repository, "tests", "Hive.TestKit", "Racks");

    public RackOptions Options => options;

    public IReadOnlyList<Machine> Machines => _machines;

    public Site Site { get; private set; } = null!;

    public ClusterView View { get; private set; } = null!;

    /// <summary>The cluster file and the certificates, which the administrator has and each new machine gets.</summary>
    public string FirstFiles => Path.GetDirectoryName(Profile)!;

    public string Profile => Path.Combine(_folder, "first", "client.json");

    /// <summary>The number of troubles that have begun since the start.</summary>
    public int BegunFaults => Volatile.Read(ref _begunFaults);

    private string Image => Path.Combine(_folder, "image");

    /// <summary>Returns when the drones are starting.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        await PrepareAsync(Describe(), places: Spare, cancellation);
        (await Tool.RunAsync(Path.Combine(Files, "Image", "image"), [Image])).Must();
        for (int number = 1; number <= Size; number++) await AddMachineAsync(number, FirstFiles);
        await AllSufferAsync(Trouble.DroneKilled, async () =>
        {
            await Task.WhenAll(_machines.Select(machine => machine.StartAsync()));
            await Task.WhenAll(_machines.Select(machine => Engines.LoadImageAsync(machine, options.Runtime, Image)));
            await Wait.UntilAsync(View.QueensProblemAsync, cancellation);
            foreach ((string name, string value) in options.Settings) (await HiveAsync("config", "set", name, value)).Must();
        });
        _hasStarted = true;
    }

    /// <summary>
    /// Starts only one machine, as a cluster of its own. As after <c>hive install</c>, its queen and
    /// its drone share the folder <see cref="Machine.Disk"/>.
    /// </summary>
    public async Task FoundAsync(CancellationToken cancellation)
    {
        await PrepareAsync(Describe([1]), places: 1, cancellation);
        Machine founder = await AddEmptyAsync(1, _machines);
        (await Tool.RunAsync("cp", ["-a", FirstFiles + "/.", founder.Disk])).Must();
        founder.Install(Machine.Queen, Service(Machine.Queen, founder.Number, founder.Disk));
        founder.Install(Machine.Drone, Service(Machine.Drone, founder.Number, founder.Disk));
        Engines.Install(founder, options.Runtime);
        await founder.SufferAsync(Trouble.DroneKilled, async () =>
        {
            await founder.StartAsync();
            await Wait.UntilAsync(() => View.VoterProblemAsync(founder.Number), cancellation);
            foreach ((string name, string value) in options.Settings) (await HiveAsync("config", "set", name, value)).Must();
        });
        _hasStarted = true;
    }

    /// <summary>All machines have a trouble while <paramref name="meanwhile"/> runs.</summary>
    public Task AllSufferAsync(Trouble trouble, Func<Task> meanwhile) => SufferAsync(_machines, trouble, meanwhile);

    /// <summary>These machines get a trouble at the same time, and have it while <paramref name="meanwhile"/> runs.</summary>
    public static async Task SufferAsync(IReadOnlyList<Machine> machines, Trouble trouble, Func<Task> meanwhile)
    {
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int missing = machines.Count;
        Task[] suffering = [.. machines.Select(machine => machine.SufferAsync(trouble, () =>
        {
            if (Interlocked.Decrement(ref missing) == 0) all.SetResult();
            return over.Task;
        }))];
        try
        {
            await await Task.WhenAny([all.Task, .. suffering]);
            await meanwhile();
        }
        finally
        {
            over.SetResult();
            await Task.WhenAll(suffering);
        }
    }

    /// <summary>Copies a machine's queen or drone to another address, with the same paths and certificates, and starts it.</summary>
    public async Task RunCopyAsync(Machine original, Parts parts, Func<Machine, Task> meanwhile)
    {
        string folder = Path.Combine(_folder, $"copy-{Guid.NewGuid():N}");
        await Site.ResetAsync(Spare);
        await using var copy = new Machine(Site, Spare, folder, options.Logs, (_, _, _) => { });
        await copy.MountDisksAsync(options.DiskMebibytes);
        async Task CopyAsync(Parts part, string service, string from, string to)
        {
            if (!parts.HasFlag(part)) return;
            await original.CopyDiskAsync(part, copy);
            JsonObject cluster = Describe();
            JsonNode members = cluster[service + "s"]!;
            members[original.Number - 1] = JsonNode.Parse(members[original.Number - 1]!.ToJsonString()
                .Replace(Site.Address(original.Number), Site.Address(Spare), StringComparison.Ordinal));
            await File.WriteAllTextAsync(Path.Combine(to, "cluster.json"), cluster.ToJsonString());
            string[] member = Service(service, original.Number, from);
            copy.Install(service, ["sh", "-c", $"mount --bind '{to}' '{from}' && exec \"$@\"", "sh", .. member]);
        }
        await CopyAsync(Parts.Queen, Machine.Queen, original.QueenDisk, copy.QueenDisk);
        await CopyAsync(Parts.Drone, Machine.Drone, original.Disk, copy.Disk);
        Engines.Install(copy, options.Runtime);
        await copy.StartAsync();
        say($"a copy of machine {original.Number} runs");
        await meanwhile(copy);
        await Site.PlugAsync(Spare, isPlugged: false);
    }

    /// <summary>Gives a machine that is off new disks, with nothing but <see cref="FirstFiles"/>.</summary>
    public async Task ReinstallAsync(Machine machine)
    {
        await machine.ReplaceDisksAsync();
        (await Tool.RunAsync("cp", ["-a", FirstFiles + "/.", machine.QueenDisk])).Must();
        (await Tool.RunAsync("cp", ["-a", FirstFiles + "/.", machine.Disk])).Must();
        Engines.Install(machine, options.Runtime);
    }

    /// <summary>Gives a reinstalled machine that is on the images that the others had from the start.</summary>
    public Task LoadImagesAsync(Machine machine) => Engines.LoadImageAsync(machine, options.Runtime, Image);

    /// <summary>The faults that have ended since the last call.</summary>
    public Fault[] TakeFaults()
    {
        lock (_faults)
        {
            Fault[] taken = [.. _faults];
            _faults.Clear();
            return taken;
        }
    }

    /// <summary>The Kubernetes API with fail-over, from the site's client.</summary>
    public KubernetesClient Connect()
    {
        // Installed machines have made their own certificates.
        IEnumerable<string> folders = _machines.Select(machine => machine.Disk).Prepend(FirstFiles);
        string admin = folders.Select(folder => Path.Combine(folder, "pki", "admin")).First(path => File.Exists(path + ".crt"));
        Uri[] queens = [.. _machines.Select(machine => new Uri($"https://{Site.Address(machine.Number)}:{ApiPort}"))];
        return new KubernetesClient(new QueenPool([.. queens], Probe.Handler(admin, Site.Place(Site.Client))));
    }

    public Task<ToolResult> HiveAsync(params string[] arguments) => HiveAsync(arguments, CommandLimit);

    public Task<ToolResult> HiveAsync(string[] arguments, TimeSpan timeout) =>
        Tool.RunAsync("nsenter", AsClient(arguments), timeout: timeout);

    public System.Diagnostics.Process StartHive(string[] arguments) => Tool.Start("nsenter", AsClient(arguments));

    private string[] AsClient(string[] arguments) =>
        [$"--net={Site.Place(Site.Client)}", options.Client ?? options.Program, .. arguments, "--profile", Profile];

    public Task<ToolResult> KubectlAsync(string? input, params string[] arguments) => Tool.RunAsync("nsenter",
        [$"--net={Site.Place(Site.Client)}", "kubectl", "--kubeconfig", Path.Combine(_folder, "first", "kubeconfig"),
            "--cache-dir", _folder, .. arguments],
        input: input);

    public async ValueTask DisposeAsync()
    {
        View?.Dispose();
        await Task.WhenAll(_machines.Concat(_spares).Select(machine => machine.DisposeAsync().AsTask()));
        if (Site is not null) await Site.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task PrepareAsync(JsonObject cluster, int places, CancellationToken cancellation)
    {
        Needs.Installed("/bin/busybox", "kubectl", "nft", "mkfs.ext4", FalseClock.FindLibrary() ?? "libfaketime");
        if (options.CanSlowSyncs) Needs.Installed(SlowSyncs.Compiler);
        Site = await Site.StartAsync(machines: places);
        Directory.CreateDirectory(options.Logs);
        string file = Path.Combine(Directory.CreateDirectory(FirstFiles).FullName, "cluster.json");
        await File.WriteAllTextAsync(file, cluster.ToJsonString(), cancellation);
        (await Tool.RunAsync(options.Program, ["certs", "--cluster", file])).Must();
        View = new ClusterView(Site, Profile);
    }

    private async Task<Machine> AddEmptyAsync(int number, List<Machine> machines)
    {
        var machine = new Machine(Site, number, Path.Combine(_folder, $"machine-{number}"), options.Logs, (trouble, parts, during) =>
        {
            if (!_hasStarted) return;
            say($"machine {number}: {trouble}{(parts == Parts.Both ? "" : $" ({parts})")} {(during is null ? "begins" : "ends")}");
            if (during is null) Interlocked.Increment(ref _begunFaults);
            else lock (_faults) _faults.Add(new Fault(trouble, number, during.Value, parts));
        })
        { HasTrueClock = options.HasTrueClocks };
        if (options.CanSlowSyncs) machine.Syncs = new SlowSyncs(Path.Combine(_folder, $"machine-{number}"));
        lock (machines) machines.Add(machine);
        await machine.MountDisksAsync(options.DiskMebibytes, options.QueenMebibytes);
        return machine;
    }

    private async Task AddMachineAsync(int number, string firstFiles)
    {
        Machine machine = await AddEmptyAsync(number, _machines);
        foreach ((string service, string disk) in new[] { (Machine.Queen, machine.QueenDisk), (Machine.Drone, machine.Disk) })
        {
            (await Tool.RunAsync("cp", ["-a", firstFiles + "/.", disk])).Must();
            machine.Install(service, Service(service, number, disk));
        }
        Engines.Install(machine, options.Runtime, options.PlainRegistry);
    }

    private string[] Service(string service, int number, string disk)
    {
        string[] limit = options.MemberMemoryMebibytes is { } size ? [Path.Combine(Files, "limit-memory"), $"{size}M"] : [];
        return [.. limit, options.Program, service, "--cluster", Path.Combine(disk, "cluster.json"), "--name", $"{service}-{number}"];
    }

    /// <summary>The cluster file as its user writes it.</summary>
    public JsonObject Describe() => Describe([.. Enumerable.Range(1, Size)]);

    private JsonObject Describe(int[] places) => new()
    {
        ["name"] = "outages",
        ["data"] = ".",
        ["queens"] = ForEach(places, (number, address) => new JsonObject
        {
            ["name"] = $"queen-{number}",
            ["peer"] = $"{address}:{PeerPort}",
            ["etcd"] = $"{address}:{EtcdPort}",
            ["api"] = $"{address}:{ApiPort}",
        }),
        ["drones"] = ForEach(places, (number, address) => new JsonObject
        {
            ["name"] = SiteCluster.Drone(number),
            ["listen"] = $"{address}:{DronePort}",
            ["runtime"] = Engines.Choice(options.Runtime),
        }),
    };

    private static JsonArray ForEach(int[] places, Func<int, string, JsonNode> describe) =>
        [.. places.Select((place, index) => describe(index + 1, Site.Address(place)))];
}
