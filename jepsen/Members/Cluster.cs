using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Jepsen.Clients;
using Hive.TestKit;

namespace Hive.Jepsen.Members;

/// <summary>
/// The system under test: real <c>hive queen</c> processes, and drones if a workload needs them.
/// Each has its own data directory in the run's folder.
/// </summary>
public sealed class Cluster : IAsyncDisposable
{
    /// <summary>Name of the client that fails over between all members.</summary>
    public const string AnyMember = "any";

    private const int DroneCount = 3;
    private const int RevisionsToLose = 30;

    /// <summary>
    /// A low number, so that members constantly compact their logs and must send snapshots to
    /// members that were unavailable.
    /// </summary>
    private const int SnapshotEntries = 400;

    /// <summary>The cluster file of the first queen of a grown cluster.</summary>
    private const string FounderFile = "founder.json";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(50);

    private readonly string _hive;
    private readonly string _first;
    private readonly string? _fault;
    private readonly string _folder;
    private readonly MemberNeeds _needs;
    private readonly QueenSlot[] _queens;
    private readonly Hosted[] _drones;
    private readonly ConcurrentBag<Hosted> _copies = [];
    private readonly Engine[] _engines = [];
    private readonly FalseClock[] _clocks = [];
    private readonly SmallDisk[] _disks = [];
    private ClientCredentials _credentials = new(null, null);

    private Cluster(Programs programs, int members, MemberNeeds needs, string folder, string logs, MemberNetwork network)
    {
        (_hive, _first, _fault) = (programs.UnderTest, programs.First(needs), programs.Fault);
        (_folder, _needs, Network, Size) = (folder, needs, network, members);
        Syncs = new SlowSyncs(folder);
        if (needs.HasFlag(MemberNeeds.FalseClocks))
        {
            _clocks = [.. Enumerable.Range(0, members).Select(m => new FalseClock(File(Name(m) + ".clock")))];
        }
        if (needs.HasFlag(MemberNeeds.SmallDisks)) _disks = [.. Enumerable.Range(0, members).Select(m => new SmallDisk(File(Name(m))))];
        _queens = [.. Enumerable.Range(0, members).Select(m => Slot(m, Name(m), m == 0 && IsGrown ? FounderFile : "cluster.json"))];
        Membership = new Membership(
            _hive, File("cluster.json"), File("client.json"), folder, _queens,
            needs.HasFlag(MemberNeeds.SpareNode) ? Slot(members + Drones, "spare", "cluster.json") : null);
        if (needs.HasFlag(MemberNeeds.Engines))
        {
            _engines = [.. Enumerable.Range(0, Drones)
                .Select(d => new Engine(EngineName(d), File(EngineName(d)), logs,
                    (program, arguments) => network.Command(NodeOfDrone(d), program, arguments)))];
        }
        _drones = [.. Enumerable.Range(0, Drones).Select(d => new Hosted(DroneName(d), logs, DroneCommand(d)))];

        QueenSlot Slot(int node, string name, string file) =>
            new(node, new QueenStart(_first, File(file), name), logs, network, start => QueenCommand(node, start));
    }

    public int Size { get; }

    /// <summary>Number of drones. Zero if the workload needs none.</summary>
    public int Drones => _needs.HasFlag(MemberNeeds.Drones) ? DroneCount : 0;

    public MemberNetwork Network { get; }

    public SlowSyncs Syncs { get; }

    /// <summary>Changes the membership, as an operator would.</summary>
    public Membership Membership { get; }

    private bool IsGrown => _needs.HasFlag(MemberNeeds.Grown);

    private QueenSlot[] Founders => IsGrown ? _queens[..1] : _queens;

    private IEnumerable<Hosted> Processes =>
        _queens.Select(q => q.Process).Concat(_copies).Concat(_drones).Concat(_engines.Select(e => e.Process));

    /// <summary>A container image with a shell. The drones have it.</summary>
    public string PodImage => _engines.Length > 0 ? Engine.Image : "hive.io/host:1";

    /// <summary>A folder that the queens, drones and pods of this run share.</summary>
    public string SharedFolder => File("shared");

    public static string Name(int member) => string.Create(CultureInfo.InvariantCulture, $"queen-{member + 1}");

    public static string DroneName(int drone) => string.Create(CultureInfo.InvariantCulture, $"drone-{drone + 1}");

    /// <summary>Starts all members and waits until they serve.</summary>
    /// <param name="logs">Folder for the output of the members.</param>
    /// <exception cref="MisuseException">This machine lacks something that is required.</exception>
    public static async Task<Cluster> StartAsync(
        Programs programs, int members, MemberNeeds needs, string logs, CancellationToken cancellation)
    {
        if (Preconditions.Missing(needs, Machine.This) is { } missing) throw new MisuseException(missing);
        programs.Check(needs);
        MemberNetwork network = await MemberNetwork.CreateAsync(Nodes(members, needs), needs.HasFlag(MemberNeeds.Namespaces));
        var cluster = new Cluster(programs, members, needs, Directory.CreateTempSubdirectory("hive-jepsen-").FullName, logs, network);
        try
        {
            await cluster.DescribeAsync();
            foreach (SmallDisk disk in cluster._disks) await disk.MountAsync();
            await Task.WhenAll(cluster._engines.Select(e => e.StartAsync(cancellation)));
            foreach (QueenSlot founder in cluster.Founders) founder.Process.Start();
            for (int member = cluster.Founders.Length; member < members; member++) await cluster.Membership.JoinAsync(member);
            foreach (Hosted drone in cluster._drones) drone.Start();
            for (int member = 0; member < members; member++) await cluster.UntilServingAsync(member, cancellation);
            for (int member = 0; member < members; member++) await cluster.UntilApiAnswersAsync(member, cancellation);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>A client that uses only one member.</summary>
    public MemberClient Connect(int member) => new(Name(member), () => [Etcd(member)], () => [Api(member)], _credentials);

    /// <summary>
    /// A client that switches to the next member if one does not answer. It begins with
    /// <paramref name="first"/>.
    /// </summary>
    public MemberClient ConnectToAny(int first)
    {
        int[] order = [.. Enumerable.Range(0, Size).Select(i => (first + i) % Size)];
        return new MemberClient(AnyMember, () => [.. order.Select(Etcd)], () => [.. order.Select(Api)], _credentials);
    }

    public QueenFiles Files(int member) => QueenFiles.Of(_folder, _queens[member].Name);

    /// <summary>Copies a stopped member to the node of another one. The returned process is not started yet.</summary>
    internal async Task<Hosted> CopyAsync(int member, int host)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"copy-{_copies.Count + 1}");
        QueenStart start = await QueenCopy.WriteAsync(_queens[member].Start, _folder, File(name), _queens[host].Next().Addresses);
        var copy = new Hosted(name, Path.GetDirectoryName(_queens[member].Process.Log)!, QueenCommand(host, start));
        _copies.Add(copy);
        return copy;
    }

    /// <summary>True if a member still has the older release.</summary>
    public bool IsOlder(int member) => _queens[member].Start.Program != _hive;

    /// <summary>Gives a member the program under test from its next start on.</summary>
    public void Upgrade(int member) => _queens[member].StartAs(_queens[member].Start with { Program = _hive });

    /// <summary>
    /// Sends SIGKILL to all of these members at the same time. A member starts again only after
    /// <see cref="LetGo"/> was called as often as this method.
    /// </summary>
    public Task HoldDownAsync(IReadOnlyList<int> members) => Task.WhenAll(members.Select(m => _queens[m].Process.HoldDownAsync()));

    /// <summary>Sends SIGTERM, and keeps the member stopped.</summary>
    public Task HoldDownGentlyAsync(int member) => _queens[member].Process.HoldDownGentlyAsync();

    public void LetGo(IReadOnlyList<int> members)
    {
        foreach (int member in members) _queens[member].Process.LetGo();
    }

    /// <summary>Number of a drone's node.</summary>
    public int NodeOfDrone(int drone) => Size + drone;

    public Task HoldDroneDownAsync(int drone) => _drones[drone].HoldDownAsync();

    public void LetDroneGo(int drone) => _drones[drone].LetGo();

    public Task HoldEngineDownAsync(int drone) => _engines[drone].HoldDownAsync();

    public void LetEngineGo(int drone) => _engines[drone].Process.LetGo();

    /// <summary>Sends SIGSTOP. The returned function lets the process continue.</summary>
    public Task<Func<Task>> PauseAsync(int member) => _queens[member].Process.PauseAsync();

    /// <inheritdoc cref="PauseAsync"/>
    public Task<Func<Task>> PauseDroneAsync(int drone) => _drones[drone].PauseAsync();

    /// <summary>Sets a member's wall clock wrong.</summary>
    public void SetClock(int member, TimeSpan off) => _clocks[member].Set(off);

    /// <summary>Fills a member's disk, except for this many bytes.</summary>
    public Task FillDiskAsync(int member, long leftBytes) => _disks[member].FillAsync(leftBytes);

    public void FreeDisk(int member) => _disks[member].Free();

    /// <summary>The member that reports that it leads. Null if there is none.</summary>
    public async Task<int?> LeaderAsync(CancellationToken cancellation)
    {
        (int Member, MemberStatus? Status)[] all = await Task.WhenAll(Enumerable.Range(0, Size).Select(async member =>
        {
            using MemberClient client = Connect(member);
            return (member, await client.StatusAsync(cancellation));
        }));
        return all.Where(a => a.Status is { Leads: true }).OrderByDescending(a => a.Status!.Term)
            .Select(a => (int?)a.Member).FirstOrDefault();
    }

    /// <summary>Queens and drones that ended unexpectedly, with the place of their logs.</summary>
    public IReadOnlyList<string> Crashes() => [.. Processes.SelectMany(p => p.Crashes()), .. Membership.SpareCrashes()];

    /// <exception cref="TimeoutException">It does not serve reads in time.</exception>
    /// <exception cref="InvalidOperationException">Its process ended unexpectedly.</exception>
    public async Task UntilServingAsync(int member, CancellationToken cancellation)
    {
        using MemberClient client = Connect(member);
        long start = Stopwatch.GetTimestamp();
        string problem = "";
        while (Stopwatch.GetElapsedTime(start) < StartTimeout)
        {
            if (_queens[member].Process.HasEnded) throw new InvalidOperationException(_queens[member].Process.Crashes()[^1]);
            Reply reply = await client.GetAsync("ready", cancellation);
            if (reply.IsOk) return;
            problem = reply.Error;
            await Task.Delay(PollPause, cancellation);
        }
        throw new TimeoutException($"{Name(member)} does not serve within {StartTimeout.TotalSeconds} s: {problem}");
    }

    /// <summary>A queen opens its Kubernetes port after its etcd port.</summary>
    public async Task UntilApiAnswersAsync(int member, CancellationToken cancellation)
    {
        using MemberClient client = Connect(member);
        long start = Stopwatch.GetTimestamp();
        while (await client.Kubernetes.GetAsync("/version", cancellation) is { Ok: false } answer)
        {
            if (Stopwatch.GetElapsedTime(start) > StartTimeout) throw new TimeoutException($"{Name(member)}: {answer.Message}");
            await Task.Delay(PollPause, cancellation);
        }
    }

    /// <summary>Waits a limited time for a member to serve, because another fault may prevent it.</summary>
    public Task TryUntilServingAsync(int member, TimeSpan limit) =>
        TryUntilAsync(member, limit, async client => (await client.GetAsync("ready", CancellationToken.None)).IsOk);

    /// <summary>Waits a limited time for a member to answer at all, with or without a leader.</summary>
    public Task TryUntilListeningAsync(int member) =>
        TryUntilAsync(member, StepTimeout, async client => await client.StatusAsync(CancellationToken.None) is not null);

    /// <summary>
    /// Waits a limited time until the clients have written some more through the cluster of this
    /// member, so that there is something to lose. Returns false if they have not.
    /// </summary>
    public Task<bool> TryUntilWrittenAsync(int member)
    {
        long? first = null;
        return TryUntilAsync(member, StepTimeout, async client =>
            await client.GetAsync("ready", CancellationToken.None) is { IsOk: true } read
            && read.Revision >= (first ??= read.Revision) + RevisionsToLose);
    }

    private async Task<bool> TryUntilAsync(int member, TimeSpan limit, Func<MemberClient, Task<bool>> condition)
    {
        using MemberClient client = Connect(member);
        long start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start) < limit && !_queens[member].Process.HasEnded)
        {
            if (await condition(client)) return true;
            await Task.Delay(PollPause);
        }
        return false;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Processes.Select(p => p.EndAsync()).Append(Membership.EndAsync()));
        await PodProcesses.EndAsync(_folder);
        foreach (SmallDisk disk in _disks) await disk.UnmountAsync();
        await Network.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private Uri Etcd(int member) => new("https://" + _queens[member].Addresses.Etcd);

    private Uri Api(int member) => new("https://" + _queens[member].Addresses.Api);

    private static string EngineName(int drone) => string.Create(CultureInfo.InvariantCulture, $"engine-{drone + 1}");

    private (string Program, string[] Arguments) DroneCommand(int drone)
    {
        (string program, string[] arguments) = (_hive, ["drone", "--cluster", File("cluster.json"), "--name", DroneName(drone)]);
        if (_engines.Length > 0) (program, arguments) = ("env", [$"DOCKER_HOST={_engines[drone].Address}", program, .. arguments]);
        return Network.Command(NodeOfDrone(drone), program, arguments);
    }

    private (string Program, string[] Arguments) QueenCommand(int node, QueenStart start)
    {
        (string program, string[] arguments) = (start.Program, ["queen", "--cluster", start.ClusterFile, "--name", start.Name]);
        if (_fault is not null) (program, arguments) = ("env", [$"HIVE_FAULT={_fault}", program, .. arguments]);
        if (node < _clocks.Length) (program, arguments) = _clocks[node].Wrap(program, arguments);
        if (_needs.HasFlag(MemberNeeds.SlowSyncs)) (program, arguments) = Syncs.Wrap(program, arguments);
        return Network.Command(node, program, arguments);
    }

    private async Task DescribeAsync()
    {
        Directory.CreateDirectory(SharedFolder);
        var queens = Founders.Select(q => new JsonObject
        {
            ["name"] = q.Name,
            ["peer"] = q.Addresses.Peer,
            ["etcd"] = q.Addresses.Etcd,
            ["api"] = q.Addresses.Api,
        });
        var drones = Enumerable.Range(0, Drones)
            .Select(d => new JsonObject
            {
                ["name"] = DroneName(d),
                ["listen"] = Network.DroneAddress(Size + d),
                ["runtime"] = _engines.Length > 0 ? "docker" : "process",
            });
        var description = new JsonObject
        {
            ["name"] = Path.GetFileName(_folder),
            ["data"] = ".",
            ["snapshotEntries"] = SnapshotEntries,
            ["queens"] = new JsonArray([.. queens]),
            ["drones"] = new JsonArray([.. drones]),
        };
        await System.IO.File.WriteAllTextAsync(File("cluster.json"), description.ToJsonString());
        if (IsGrown) System.IO.File.Copy(File("cluster.json"), File(FounderFile));
        await Tool.RunAsync(_first, "certs", "--cluster", File("cluster.json"));
        _credentials = ClientProfile.Load(File("client.json")).LoadCredentials();
    }

    private static int Nodes(int members, MemberNeeds needs) =>
        members + (needs.HasFlag(MemberNeeds.Drones) ? DroneCount : 0) + (needs.HasFlag(MemberNeeds.SpareNode) ? 1 : 0);

    private string File(string name) => Path.Combine(_folder, name);
}
