using Hive.Drone.Shell;
using Hive.Platform;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Standby.Tests.Disks;

/// <summary>One volume on the nodes a and b, with real images. The test plays the leader, and streams pass through memory.</summary>
internal sealed class ReplicaPair : IReplicaPeers, IDisposable
{
    public const string Name = "pvc-1";

    private const int MostRounds = 20;

    private readonly Dictionary<string, Replica> _replicas = [];
    private readonly Dictionary<string, ReplicaSite> _sites = [];
    private readonly LagWatch _watch = new();
    private readonly TimeProvider _diskClock;
    private ReplicaRound? _round;
    private long _now;

    /// <param name="parent">A folder on the disk that gets the images. Null keeps them in memory.</param>
    /// <param name="diskClock">The clock of the images and their quotas. Null for the real one.</param>
    public ReplicaPair(string? parent = null, TimeProvider? diskClock = null)
    {
        _diskClock = diskClock ?? TimeProvider.System;
        Needs.Root();
        Needs.Installed("btrfs", "/sys/fs/btrfs");
        Home = Path.Combine(parent ?? Path.GetTempPath(), $"hive-standby-{Guid.NewGuid():N}");
        Directory.CreateDirectory(Home);
        if (parent is null) Assert.True(Mounts.TryMountMemory(Home, "size=1g", out string problem), problem);
        Directory.CreateDirectory(Path.Combine(Home, "a", "claims", Name));
        Restart();
    }

    public string Home { get; }

    public StandbyRecord Record { get; set; } = StandbyRecord.New("a", 60, default(Time).AddSeconds(1)) with { Standby = "b" };

    public long Bytes { get; set; } = 16 << 20;

    /// <summary>Each stream loses this number of its last bytes.</summary>
    public int MissingBytes { get; set; }

    /// <summary>Runs in the middle of each transfer, with the primary's round.</summary>
    public Func<ReplicaRound, Task>? DuringTransfer { get; set; }

    /// <summary>Runs before a node looks at its disk, as it does between a snapshot and the report that lists it.</summary>
    public Action? BeforeLook { get; set; }

    /// <summary>The number of sessions that each drone has got.</summary>
    public long Sessions { get; set; }

    public bool IsStandbyCutOff { get; set; }

    /// <summary>The orders of <see cref="RoundAsync"/> say that the standby has found damaged blocks.</summary>
    public bool IsStandbyDamaged { get; set; }

    public int Calls { get; private set; }

    public long LastStreamBytes { get; private set; }

    public Replica Primary => _replicas[Record.Primary];

    public Replica Standby => _replicas[Record.Standby!];

    public BtrfsStore PrimaryStore => (BtrfsStore)Primary.Store;

    public BtrfsStore StandbyStore => (BtrfsStore)Standby.Store;

    public ReplicaSite StandbySite => _sites[Record.Standby!];

    public static async Task<string> ShellAsync(string folder, string script) =>
        (await BtrfsPrograms.RunAsync("sh", ["-ec", $"cd \"$0\"; {script}", folder], BtrfsPrograms.LongDeadline, default)).Trim();

    /// <summary>Runs a script in the volume, as a pod would.</summary>
    public Task<string> RunAsync(string script) => ShellAsync(Primary.Store.Folder, script);

    public async Task StartAsync()
    {
        await RoundAsync();
        Assert.Null(Primary.Report!.Problem ?? Primary.Report.TransferProblem ?? Standby.Report!.Problem);
        Record = Record.Next() with { IsStarted = true, HasCopy = true };
    }

    public async Task RoundAsync()
    {
        var order = new ReplicaOrder(Name, Record, Bytes, new ReplicaPeer(Record.Standby!, "", 0));
        if (Record.Candidate is { } candidate)
        {
            if (!_replicas.ContainsKey(candidate)) Restart(candidate);
            order = order with { CandidatePeer = new ReplicaPeer(candidate, "", 0) };
            await new ReplicaRound([(_replicas[candidate], order)], _sites[candidate]).RunAsync(default);
        }
        if (IsStandbyDamaged) order = order with { Peer = order.Peer! with { IsDamaged = true } };
        await new ReplicaRound([(Standby, order)], _sites[Record.Standby!]).RunAsync(default);
        _round = new ReplicaRound([(Primary, order)], _sites[Record.Primary]);
        await _round.RunAsync(default);
    }

    public Task FailOverAsync()
    {
        Record = Record.Next() with
        {
            Epoch = Record.Serial + 1,
            Primary = Record.Standby!,
            Standby = Record.Primary,
            Base = Standby.Report!.Snapshots[^1],
            IsStarted = false,
            HasCopy = false,
        };
        return StartAsync();
    }

    /// <summary>Runs rounds under production's leader, one second apart, until the record is as wanted.</summary>
    /// <param name="off">A node that is off and fenced.</param>
    public async Task LeadAsync(Func<StandbyRecord, bool> isDone, string? off = null)
    {
        for (int round = 0; round < MostRounds; round++)
        {
            ReplicaPeer? peer = Record.Standby == off ? null : new ReplicaPeer(Record.Standby!, "", 0);
            var order = new ReplicaOrder(Name, Record, Bytes, peer) { AdmitsMounts = true };
            foreach (string node in _replicas.Keys.Where(node => node != off).OrderBy(node => node == Record.Primary))
            {
                await new ReplicaRound([(_replicas[node], order)], _sites[node]).RunAsync(default);
            }
            bool hasChanged = Decide(off);
            if (!hasChanged && isDone(Record)) return;
        }
        Assert.Fail($"the record stays {StandbyJson.Write(Record)}");
    }

    /// <summary>Lets production's leader read the present reports. Returns true if it has changed the record.</summary>
    /// <param name="off">A node that is off and fenced.</param>
    public bool Decide(string? off = null)
    {
        NodeStanding[] nodes = [.. _replicas.Keys.Select(node => node == off
            ? new NodeStanding(node) { IsFenced = true }
            : new NodeStanding(node) { MayWrite = true, Suits = true, IsOpen = true })];
        var reports = _replicas.Keys.Where(node => node != off).ToDictionary(node => node, node => _replicas[node].Report!);
        _now++;
        StandbyRecord[]? next = PrimaryPlanner.Plan(new VolumeGroup([new(Name, Record, reports, _watch)], nodes, _now, _now));
        Record = next?[0] ?? Record;
        return next is not null;
    }

    /// <summary>Returns the folder with a copy of the node's disk, for which the node reboots.</summary>
    public async Task<string> CopyDiskAsync(string node)
    {
        Restart(node);
        await ShellAsync(Home, $"cp -a --sparse=always {node} {node}.old");
        return $"{node}.old";
    }

    public async Task RestoreDiskAsync(string node, string copy)
    {
        Restart(node);
        await ShellAsync(Home, $"rm -r {node}; mv {copy} {node}");
        Restart(node);
    }

    /// <summary>Both nodes lose their memory and their mounts.</summary>
    public void Restart()
    {
        Restart("a");
        Restart("b");
    }

    private void Restart(string node)
    {
        (_replicas.GetValueOrDefault(node)?.Store as BtrfsStore)?.Image.Unmount();
        string data = Path.Combine(Home, node);
        var host = new BtrfsHost(data, new ClaimFolders(data), _diskClock);
        _sites[node] = new ReplicaSite(node, host, this, TimeProvider.System, NullLogger.Instance)
        {
            CountSessions = () => Sessions,
            IsHeld = _ =>
            {
                BeforeLook?.Invoke();
                return false;
            },
        };
        _replicas[node] = new Replica(host.Open(Name), _sites[node]);
    }

    public Task<IReadOnlyList<SnapshotId>> ListAsync(ReplicaPeer peer, string folder, CancellationToken cancellation)
    {
        Calls++;
        if (IsStandbyCutOff) throw new IOException("the standby does not answer");
        return Task.FromResult(_replicas[peer.Node].Report!.Snapshots);
    }

    public async Task SendAsync(
        ReplicaPeer peer, string folder, SnapshotId snapshot, long? label, Func<Stream, Task> write, CancellationToken cancellation)
    {
        using var stream = new MemoryStream();
        await write(stream);
        if (DuringTransfer is not null) await DuringTransfer(_round!);
        LastStreamBytes = stream.Length;
        stream.SetLength(stream.Length - MissingBytes);
        stream.Position = 0;
        await _replicas[peer.Node].ReceiveAsync(snapshot, label, stream, cancellation);
    }

    public void Dispose()
    {
        Mounts.Clear(Home);
        FileTree.Delete(Home);
    }
}
