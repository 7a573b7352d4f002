using Hive.Drone.Shell;
using Hive.Platform;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Standby.Tests.Disks;

/// <summary>One volume on the nodes a and b, with real images. The test plays the leader, and streams pass through memory.</summary>
internal sealed class ReplicaPair : IReplicaPeers, IDisposable
{
    public const string Name = "pvc-1";

    private readonly Dictionary<string, Replica> _replicas = [];
    private readonly Dictionary<string, ReplicaSite> _sites = [];
    private ReplicaRound? _round;

    /// <param name="parent">A folder on the disk that gets the images. Null keeps them in memory.</param>
    public ReplicaPair(string? parent = null)
    {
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

    public int Calls { get; private set; }

    public long LastStreamBytes { get; private set; }

    public Replica Primary => _replicas[Record.Primary];

    public Replica Standby => _replicas[Record.Standby!];

    public BtrfsStore PrimaryStore => (BtrfsStore)Primary.Store;

    public BtrfsStore StandbyStore => (BtrfsStore)Standby.Store;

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

    /// <summary>Both nodes lose their memory and their mounts.</summary>
    public void Restart()
    {
        foreach (string node in (string[])["a", "b"])
        {
            (_replicas.GetValueOrDefault(node)?.Store as BtrfsStore)?.Image.Unmount();
            string data = Path.Combine(Home, node);
            var host = new BtrfsHost(data, new ClaimFolders(data), TimeProvider.System);
            _sites[node] = new ReplicaSite(node, host, this, TimeProvider.System, NullLogger.Instance) { IsHeld = _ => false };
            _replicas[node] = new Replica(host.Open(Name), _sites[node]);
        }
    }

    public Task<IReadOnlyList<SnapshotId>> ListAsync(ReplicaPeer peer, string folder, CancellationToken cancellation)
    {
        Calls++;
        return Task.FromResult(_replicas[peer.Node].Report!.Snapshots);
    }

    public async Task SendAsync(
        ReplicaPeer peer, string folder, SnapshotId snapshot, Func<Stream, Task> write, CancellationToken cancellation)
    {
        using var stream = new MemoryStream();
        await write(stream);
        if (DuringTransfer is not null) await DuringTransfer(_round!);
        LastStreamBytes = stream.Length;
        stream.SetLength(stream.Length - MissingBytes);
        stream.Position = 0;
        await _replicas[peer.Node].ReceiveAsync(snapshot, stream, cancellation);
    }

    public void Dispose()
    {
        Mounts.Clear(Home);
        FileTree.Delete(Home);
    }
}
