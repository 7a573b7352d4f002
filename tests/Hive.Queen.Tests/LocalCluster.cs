using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Text;
using Hive.Journal;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;
using Hive.Queen.Archive;
using Hive.Raft;
using Hive.Store;
using Hive.TestKit;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>
/// Queens of one cluster in this process, with real disks in a temporary folder and real TCP on
/// loopback.
/// </summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    /// <summary>Does not end on a busy machine. A test of the time-out asks for a short one.</summary>
    private static readonly TimeSpan LongRequestTimeout = Poll.Limit / 3;

    /// <summary>For a test whose leader must stay on a busy machine. The first election takes about five seconds.</summary>
    public static readonly QueenLimits SteadyLeader = new()
    {
        ElectionTicks = 400,
        HandOverTicks = int.MaxValue,
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("hive-queen-").FullName;
    private readonly IPEndPoint[] _endPoints;
    private readonly QueenServer?[] _members;
    private readonly QueenLimits _limits;
    private readonly TlsIdentity? _tls;

    private readonly long _cacheBytes;
    private readonly bool _readsByLease;
    private int _founders;

    private LocalCluster(int size, QueenLimits limits, TlsIdentity? tls, long cacheBytes, bool readsByLease)
    {
        (_limits, _tls, _cacheBytes, _readsByLease) = (limits, tls, cacheBytes, readsByLease);
        DiskOf = at => new LinuxDisk(DirectoryOf(at));
        _members = new QueenServer?[size];
        _endPoints = [.. FreePorts.Take(size).Select(port => new IPEndPoint(IPAddress.Loopback, port))];
    }

    /// <summary>The disk that a member uses from its next start on.</summary>
    public Func<int, IDisk> DiskOf { get; set; }

    /// <summary>Changes the options that a member uses from its next start on.</summary>
    public Func<int, QueenOptions, QueenOptions> OptionsOf { get; set; } = (_, options) => options;

    public ConcurrentQueue<string> Lines { get; } = new();

    public int Size => _members.Length;

    public QueenServer this[int at] => _members[at] ?? throw new InvalidOperationException($"member {at} is down");

    public IEnumerable<QueenServer> Running => _members.Where(m => m is not null)!;

    public string DirectoryOf(int at) => Path.Combine(_directory, $"member-{at + 1}");

    /// <summary>Copies the files of a stopped member to the directory of another place.</summary>
    public void CopyDirectory(int from, int to)
    {
        foreach (string file in Directory.GetFiles(DirectoryOf(from), "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(DirectoryOf(to), Path.GetRelativePath(DirectoryOf(from), file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    public string[] SegmentsOf(int at) =>
        [.. Journal.Journal.Files(new LinuxDisk(DirectoryOf(at))).Select(file => Path.Combine(DirectoryOf(at), file))];

    public IPEndPoint EndPointOf(int at) => _endPoints[at];

    /// <param name="later">The number of members that the test adds later.</param>
    public static async Task<LocalCluster> StartAsync(
        int size, QueenLimits? limits = null, TlsIdentity? tls = null, long cacheBytes = 1 << 20, int later = 0, bool readsByLease = false,
        bool start = true)
    {
        limits ??= new QueenLimits();
        if (limits.RequestTimeout == new QueenLimits().RequestTimeout) limits = limits with { RequestTimeout = LongRequestTimeout };
        var cluster = new LocalCluster(size + later, limits, tls, cacheBytes, readsByLease) { _founders = size };
        for (int i = 0; i < size && start; i++) await cluster.StartMemberAsync(i);
        // A founder that is still asking when a test stops another one would wait for that one.
        await cluster.Eventually(() => !cluster.Running.Any(member => member.IsRebuilding), "a founded cluster");
        return cluster;
    }

    public async Task StartMemberAsync(int at, bool joins = false)
    {
        var members = ImmutableArray.CreateBuilder<QueenMember>();
        for (int i = 0; i < _founders && !joins; i++)
        {
            members.Add(new QueenMember(IdOf(i), $"queen-{i + 1}", [$"tcp://{_endPoints[i]}"], [], false));
        }
        _members[at] = await QueenServer.StartAsync(OptionsOf(at, new QueenOptions
        {
            Disk = DiskOf(at),
            Cluster = new ClusterId(0xBEE),
            Self = IdOf(at),
            InitialMembers = members.DrainToImmutable(),
            Name = $"queen-{at + 1}",
            ClientUrls = [$"http://127.0.0.1:{2379 + at}"],
            PeerListen = _endPoints[at],
            Limits = _limits,
            ReadsByLease = _readsByLease,
            RaftLimits = new RaftLimits { CacheBytes = _cacheBytes },
            Tls = _tls,
            Log = (level, line) => Lines.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {at + 1} {level} {line}"),
            Removed = _ => Lines.Enqueue($"{at + 1} REMOVED"),
            Failed = error => Lines.Enqueue($"{at + 1} FAILED {error}"),
        }));
    }

    public static MemberId IdOf(int at) => new((ulong)at + 1);

    public async Task KillAsync(int at)
    {
        await this[at].KillAsync();
        _members[at] = null;
    }

    public async Task StopAsync(int at)
    {
        await this[at].StopAsync();
        _members[at] = null;
    }

    public async Task<int> LeaderAsync()
    {
        int found = -1;
        await Eventually(() =>
        {
            found = Array.FindIndex(_members, m => m is { Status.IsLeader: true });
            return found >= 0 && Running.All(m => m.Status.Leader == IdOf(found));
        }, "a leader that all follow");
        return found;
    }

    public Task Eventually(Func<bool> condition, string what) => Eventually(() => Task.FromResult(condition()), what);

    /// <summary>A failure quotes the logs of all members.</summary>
    public Task Eventually(Func<Task<bool>> condition, string what) =>
        Poll.UntilAsync(condition, () => $"{what}\n{string.Join('\n', Lines)}");

    /// <summary>
    /// Waits until no running member has the entries after this one in its log. A number of writes
    /// only causes a snapshot, and the log is shortened later.
    /// </summary>
    public Task UntilCompactedAsync(ApplyResult entry) => Eventually(
        () => Running.All(member => member.ReadLog(new LogPosition(entry.Index, entry.Term), 1).Code == LogReadCode.Gone),
        $"logs that begin after entry {entry.Index}");

    /// <summary>
    /// Waits until each running member has applied the entries in which the members publish their names
    /// and levels. A status shows them before they are committed, and a kill can still lose them then.
    /// </summary>
    public async Task UntilAnnouncedAsync()
    {
        await Eventually(
            () => Running.All(member => member.Status.Members.All(known => known.Entries > 0)), "all have announced a level");
        foreach (QueenServer member in Running)
        {
            await Eventually(async () => (await member.ProposeAsync(new TickCommand(), default)).Code == QueenCode.Ok, "a later entry");
        }
    }

    public static MutateCommand Put(string key, string value, LeaseId lease = default) =>
        new(new PutOperation(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), lease));

    /// <summary>
    /// Writes a key, and repeats the write while its outcome is "no" or "unknown". A second write
    /// does no harm here.
    /// </summary>
    public async Task<ApplyResult> MustPutAsync(int at, string key, string value)
    {
        ProposalResult result = default;
        await Poll.UntilAsync(async () =>
        {
            result = await this[at].ProposeAsync(Put(key, value), CancellationToken.None);
            Assert.NotEqual(QueenCode.TooLarge, result.Code);
            return result.Code == QueenCode.Ok;
        }, () => $"put {key}: {result.Code}\n{string.Join('\n', Lines)}");
        return result.Applied!;
    }

    public async Task<string?> ReadAsync(int at, string key)
    {
        ReadResult read = await this[at].ReadAsync(CancellationToken.None);
        if (read.Code != QueenCode.Ok) Assert.Fail($"read {key}: {read.Code}\n{string.Join('\n', Lines)}");
        return Value(read.Snapshot!, key);
    }

    public static string? Value(StoreSnapshot snapshot, string key) =>
        snapshot.Get(Encoding.UTF8.GetBytes(key)) is { } kv ? Encoding.UTF8.GetString(kv.Value.Span) : null;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Running.Select(m => m.KillAsync()));
        Directory.Delete(_directory, recursive: true);
    }
}
