using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Client.Connections;
using Hive.Drone.Shell;
using Hive.Network;
using Hive.Network.Pods;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Xunit;

namespace Hive.Drone.Tests.Support;

/// <summary>
/// A real drone with its own folder, and queens in memory. Stops the processes of its pods at the
/// end.
/// </summary>
public sealed class DroneUnderTest : IAsyncDisposable
{
    private static readonly Lazy<TestAuthority> Authority = new(() => new TestAuthority());
    private DroneOptions _options;
    private PodNetwork? _network;

    private DroneUnderTest(string runtime, string socket, bool removePodsAtExit, string? dataFolder)
    {
        Directory = System.IO.Directory.CreateTempSubdirectory("hive-drone-").FullName;
        _options = new DroneOptions
        {
            NodeName = "n-" + Path.GetFileName(Directory).ToLowerInvariant().Replace("hive-drone-", "", StringComparison.Ordinal),
            Queens = new QueenAddresses([new Uri("https://127.0.0.1:1")]),
            Certificate = Authority.Value.Issue("system:node:n1", "system:nodes"),
            Authority = Authority.Value.Certificate,
            DataDirectory = dataFolder ?? Directory,
            Runtime = Enum.Parse<RuntimeChoice>(runtime, ignoreCase: true),
            DockerSocket = socket,
            ContainerdSocket = socket,
            RemovePodsAtExit = removePodsAtExit,
            Log = Log,
            Settings = () => Settings,
            VarFolder = VarFolder,
            MachineStops = () => Task.FromResult(MachineStops),
            LearnQueens = queens => LearnedQueens = queens,
            PrintTask = text => { lock (Printed) Printed.Add(text); },
        };
    }

    public string Directory { get; }
    public string VarFolder => Path.Combine(Directory, "var");
    public string NodeName => _options.NodeName;

    /// <summary>True if the drone stops because the machine shuts down.</summary>
    public bool MachineStops { get; set; }

    /// <summary>With the long time-out, a busy disk does not count as stalled.</summary>
    public ClusterSettings Settings { get; set; } = ClusterSettings.Defaults.With(SettingTable.NodeTimeout, "1m");
    public KeptLog Log { get; } = new();
    public QueensInMemory Queens { get; } = new();
    public List<string> Printed { get; } = [];
    public IReadOnlyList<Uri> LearnedQueens { get; private set; } = [];
    public HistoryWitness History => _options.History;
    public DroneDaemon Daemon { get; private set; } = null!;

    /// <summary>Null if the runtime connects the pods itself.</summary>
    public PodNetwork? Network => _network;
    public static TestAuthority Signer => Authority.Value;

    public static async Task<DroneUnderTest> StartAsync(
        string runtime = "process", string socket = "", Exception? bug = null, bool removePodsAtExit = false, string? dataFolder = null,
        bool hasPodNetwork = false, bool hasShortSession = false, LoopSupervisor? loops = null)
    {
        var drone = new DroneUnderTest(runtime, socket, removePodsAtExit, dataFolder);
        if (loops is not null) drone._options = drone._options with { Loops = loops };
        if (hasShortSession) drone.Queens.SessionLife = QueensInMemory.ShortSession;
        if (runtime == "process" && socket.Length > 0)
        {
            await BuiltInEngine.EquipAsync(drone, socket);
            await drone.ConnectPodsAsync();
        }
        drone.Queens.Bug = bug;
        if (runtime == "containerd" || hasPodNetwork) await drone.ConnectPodsAsync();
        await drone.StartAgainAsync();
        return drone;
    }

    public async Task StartAgainAsync()
    {
        Needs.OwnMachineIfRoot();
        Daemon = await DroneDaemon.StartAsync(_options, Queens, CancellationToken.None);
    }

    /// <summary>Docker connects pods itself where no pod network does; containerd does not.</summary>
    private async Task ConnectPodsAsync()
    {
        string cluster = Path.GetRandomFileName();
        var options = new NodeNetworkOptions
        {
            Node = _options.NodeName,
            Cluster = cluster,
            Address = IPAddress.Loopback,
            ServiceRanges = AddressRanges.Parse("10.214.0.0/24"),
            DataDirectory = Directory,
            Log = Log,
        };
        (_network, string problem, _) =
            await PodNetwork.TryOpenAsync(new NodeNames(cluster, options.Node), options, CancellationToken.None);
        if (_network is null) throw new InvalidOperationException(problem);
        IPNetwork range = IPNetwork.Parse(FreeRanges.Next("10.215") + ".0/24");
        await _network.ApplyAsync([new NodeRange(options.Node, options.Address, range)], CancellationToken.None);
        _options = _options with { Network = _network };
    }

    public Task StopAsync() => Daemon.DisposeAsync().AsTask();

    /// <summary>
    /// The log of a container, as soon as it has that many lines. This is the way to wait until a
    /// program has reached a point, because a container counts as running before its first command.
    /// </summary>
    public async Task<string> LogAsync(string path, int lines)
    {
        using HttpClient queen = Client(Signer.Issue("queen-1", "hive:queens"));
        string log = "";
        await UntilAsync($"{lines} lines in the log of {path}", async () =>
        {
            using HttpResponseMessage answer = await queen.GetAsync($"https://127.0.0.1:{Daemon.Port}/containerLogs/default/{path}");
            log = await answer.Content.ReadAsStringAsync();
            if (answer.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.BadRequest) return false; // It has not started yet.
            Assert.True(answer.IsSuccessStatusCode, log);
            return log.Count('\n') >= lines;
        });
        return log;
    }

    public Task UntilAsync(string what, Func<bool> condition, TimeSpan? limit = null) =>
        Poll.UntilAsync(condition, () => Describe(what), limit);

    public Task UntilAsync(string what, Func<Task<bool>> condition) => Poll.UntilAsync(condition, () => Describe(what));

    private string Describe(string what) =>
        $"{what}\n{string.Join('\n', Log.Lines)}\nevents: {string.Join('\n', Queens.Events.Select(e => $"{e.Reason}: {e.Message}"))}";

    /// <summary>A client with this certificate, or without one.</summary>
    public static HttpClient Client(X509Certificate2? certificate)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null;
        if (certificate is not null) handler.SslOptions.ClientCertificates = [certificate];
        return new HttpClient(handler) { Timeout = Poll.Limit };
    }

    public async ValueTask DisposeAsync()
    {
        Queens.Unreachable = false;
        Queens.DeleteAll();
        await UntilAsync("all pods gone", () => AllPods().Length == 0);
        await Daemon.DisposeAsync();
        if (_network is not null) await _network.RemoveAsync();
        _network?.Dispose();
        // The queens forget a pod before its volumes are unmounted.
        Hive.Platform.Mounts.Clear(Directory);
        System.IO.Directory.Delete(Directory, recursive: true);
    }

    private string[] AllPods() => Queens.Names();
}

/// <summary>A certificate authority for one run of the tests.</summary>
public sealed class TestAuthority
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public TestAuthority()
    {
        var request = new CertificateRequest("CN=test authority", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        Certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddMinutes(-5), DateTimeOffset.UtcNow.AddDays(1));
    }

    public X509Certificate2 Certificate { get; }

    public X509Certificate2 Issue(string name, string organization)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}, O={organization}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 bare = request.Create(Certificate, DateTimeOffset.UtcNow.AddMinutes(-4), DateTimeOffset.UtcNow.AddHours(12),
            RandomNumberGenerator.GetBytes(8));
        return bare.CopyWithPrivateKey(key);
    }
}
