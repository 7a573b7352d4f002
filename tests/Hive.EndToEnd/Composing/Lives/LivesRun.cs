using System.Diagnostics;
using Hive.EndToEnd.Holdings;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Composing.Lives;

/// <summary>One project on Hive, and on Docker too. After each step, both must give the answers of <see cref="SiteProject"/>.</summary>
internal sealed class LivesRun : TestBed
{
    private const int DiskMebibytes = 1536;

    private static readonly string Registry = $"{Site.Address(Site.Client)}:5000";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90), LongestApply = TimeSpan.FromMinutes(10);

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("lives-");
    private readonly List<IProjectHost> _hosts = [];
    private readonly BedContext _context;
    private readonly SiteProject _project;
    private readonly Rack _rack;
    private readonly HiveHost _hive;
    private Machine? _dockerMachine;
    private Process? _registry;
    private Caller? _visitor;
    private int _builtImages = 1;

    public LivesRun(BedContext context)
    {
        _context = context;
        _project = new SiteProject(Path.Combine(_home.FullName, "site"), Registry);
        RackOptions options = context.Call.RackOptions(context.Logs) with
        {
            Settings = [("registryMirrors", $"{Registry}=http://{Registry}"), ("evictAfter", "10s")],
            DiskMebibytes = DiskMebibytes,
            HasTrueClocks = true,
            PlainRegistry = Registry,
        };
        if (context.Call.Get(LivesSuite.Release) is { } release)
        {
            File.CreateSymbolicLink(ProgramLink, release);
            options = options with { Program = ProgramLink };
        }
        _rack = new Rack(options, context.Say);
        _hive = new HiveHost(_rack, _project, context);
    }

    private Caller Visitor => _visitor!;

    /// <summary>The program of all machines and of the owner, if the life begins with an earlier release.</summary>
    private string ProgramLink => Path.Combine(_home.FullName, "hive");

    public override async Task StartAsync()
    {
        await _rack.StartAsync(_context.Cancellation);
        _visitor = new Caller(_rack.Site);
        await StartRegistryAsync();
        await PublishAsync("programs:1", version: 0);
        await PublishAsync($"app:{_project.Tag}", _project.Image);
        if (_context.Call.Get(LivesSuite.Compose) is { } compose) await StartDockerAsync(compose);
        _hosts.Add(_hive);
        await Wait.UntilAsync(_rack.View.NodesProblemAsync, _context.Cancellation);
        bool beginsEarlier = _context.Call.Has(LivesSuite.Release);
        await UpAsync(project => project.HasPhoto = beginsEarlier);
        await JudgeAsync();
        if (beginsEarlier) await UpgradeAsync();
    }

    public override async Task<Shortfall[]> PlayAsync(Round round)
    {
        await ((LifeStep)round.Moves.Single().Step).RunAsync(this);
        await JudgeAsync();
        return [];
    }

    public Task OnEachHostAsync(Func<IProjectHost, Task> action) => Task.WhenAll(_hosts.Select(action));

    public async Task UpAsync(Action<SiteProject> change, bool pulls = false)
    {
        change(_project);
        if (_project.HasSeed) _project.Runs++;
        _project.Save();
        await OnEachHostAsync(host => host.UpAsync(pulls));
        foreach (IProjectHost host in _hosts.Where(host => host.PromisesReadiness))
        {
            string? problem = await FindProblemAsync(host, countsRuns: false);
            Assert.True(problem is null, $"after \"Ready.\", {problem}");
        }
    }

    /// <summary>The backend has a health check, so its new version must cost no request on Hive.</summary>
    public async Task ReplaceBackendAsync(Action<SiteProject> change, bool pulls = false)
    {
        Task replacing = UpAsync(change, pulls);
        List<string> failures = [];
        async Task<bool> VisitUntilReplacedAsync()
        {
            (bool ok, string text) = await Visitor.AskAsync(StateUrl(_hive));
            if (!ok) failures.Add(text);
            return replacing.IsCompleted;
        }

        await Poll.UntilAsync(VisitUntilReplacedAsync, () => "the backend is replaced", LongestApply);
        await replacing;
        Assert.True(failures.Count == 0, $"the new version has cost {failures.Count} requests: {failures.FirstOrDefault()}");
    }

    public async Task ShipAsync(Shipment way)
    {
        int version = ++_builtImages;
        int tag = way == Shipment.NewTag ? version : _project.Tag;
        await PublishAsync($"app:{tag}", version);
        _project.PullsAlways = way == Shipment.PullPolicy;
        await ReplaceBackendAsync(project => (project.Tag, project.Image) = (tag, version), pulls: way == Shipment.Pull);
        _project.PullsAlways = false;
    }

    public async Task AddProxyAsync()
    {
        await UpAsync(project => project.IsShared = true);
        await OnEachHostAsync(host => host.StartProxyAsync());
        _project.HasProxy = true;
    }

    /// <summary>The proxies run on, with the address that they have. Docker's would have to be restarted, so it skips the absence.</summary>
    public async Task RemoveAndAddAsync()
    {
        (await ApplyOnlyOnHiveAsync(project => project.NotesKeys = null, "")).Must();
        await UpAsync(project => (project.NotesKeys, project.Note) = ("", project.Note + 1));
    }

    /// <summary>The proxies ask for the name while the service has the keys, and must then reach its next version.</summary>
    public async Task ShipInModeAsync(string keys)
    {
        await UpAsync(project => project.NotesKeys = keys);
        await _hive.RestartAsync("web");
        await UpAsync(project => project.Note++);
        await UpAsync(project => project.NotesKeys = "");
    }

    /// <summary>The site's own nginx leads to this version only by a pattern, and the other one only by a named host.</summary>
    public async Task ShipWrongPortAsync()
    {
        const string Answer = $"answers GET http://{SiteProject.NotesHost}/ with 502";
        ToolResult apply = await ApplyOnlyOnHiveAsync(project => project.NotesPort++, "--wait --settle 2s --timeout 20s");
        apply.MustFail("calls notes at port 7000");
        if (_project.HasProxy) Assert.Matches($"the pod proxy/front-\\S+ {Answer}", apply.All);
        await UpAsync(project => project.NotesPort--);
    }

    /// <summary>The files outside volumes must stay when a program fails and starts again, and when its owner restarts it.</summary>
    public Task RestartInPlaceAsync() => OnEachHostAsync(async host =>
    {
        string wanted = await AskNotesAsync(host, SiteProject.WebPort, "starts") + "+";
        await host.KillAsync($"^httpd .* {_project.NotesPort}$");
        async Task<string?> CompareAsync()
        {
            string starts = await AskNotesAsync(host, SiteProject.WebPort, "starts");
            return starts == wanted ? null : $"{host.Name} has the file \"{starts}\" after a restart, and not \"{wanted}\"";
        }

        await Wait.UntilAsync(CompareAsync, _context.Cancellation, Patience);
        wanted += "+";
        await host.RestartAsync("notes php");
        await Wait.UntilAsync(CompareAsync, _context.Cancellation, Patience);
    });

    /// <summary>Docker has no other machine, so only Hive is asked.</summary>
    public Task LoseBackendAsync() =>
        _hive.LoseBackendAsync(() => Wait.UntilAsync(() => FindProblemAsync(_hive, countsRuns: true), _context.Cancellation, Patience));

    public async Task ViewAsync() => Assert.DoesNotContain("$ame", await _hive.ReadAsViewerAsync(), StringComparison.Ordinal);

    /// <summary>The registry first gets a newer image under the same tag, which a pod on another node must not take.</summary>
    public async Task DrainAsync()
    {
        await PublishAsync($"app:{_project.Tag}", ++_builtImages);
        await OnEachHostAsync(host => host.DrainAsync());
        await JudgeAsync();
        await PublishAsync($"app:{_project.Tag}", _project.Image);
    }

    public async Task DownAndUpAsync()
    {
        await OnEachHostAsync(host => host.DownAsync());
        await UpAsync(_ => { });
    }

    public override Task TakeCensusAsync() => Census.MustBeCleanAsync(_rack, _context.Cancellation);

    public override async Task DescribeAsync()
    {
        foreach (string command in (string[])["why -n site", "get pods -n site -o wide", "volume list"])
        {
            _context.Say((await _rack.HiveAsync(command.Split(' '))).All);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        _visitor?.Dispose();
        _registry?.Kill();
        _registry?.Dispose();
        if (_dockerMachine is not null) await _dockerMachine.DisposeAsync();
        await _rack.DisposeAsync();
        _home.Delete(recursive: true);
    }

    private static string StateUrl(IProjectHost host) => $"http://{host.Address}:{SiteProject.WebPort}/state";

    /// <summary>The step <c>seed</c> is left out, so that it has run as often as under Docker.</summary>
    private async Task<ToolResult> ApplyOnlyOnHiveAsync(Action<SiteProject> change, string flags)
    {
        bool hasSeed = _project.HasSeed;
        _project.HasSeed = false;
        change(_project);
        _project.Save();
        _project.HasSeed = hasSeed;
        return await _hive.ApplyAsync(flags);
    }

    private async Task<string> AskNotesAsync(IProjectHost host, int port, string file) =>
        (await Visitor.AskAsync($"http://{host.Address}:{port}/{file}", host: SiteProject.NotesHost)).Text;

    /// <summary>The site must serve after the upgrade, and after its next apply.</summary>
    private async Task UpgradeAsync()
    {
        File.Delete(ProgramLink);
        File.CreateSymbolicLink(ProgramLink, Tool.Hive);
        foreach (Machine machine in _rack.Machines)
        {
            await machine.SufferAsync(Trouble.QueenStopped, () => machine.SufferAsync(Trouble.DroneStopped, () => Task.CompletedTask));
            await Wait.UntilAsync(_rack.View.QueensProblemAsync, _context.Cancellation);
        }
        await JudgeAsync();
        await UpAsync(_ => { });
        await JudgeAsync();
    }

    /// <summary>Each round ends with an order, which all later rounds must find.</summary>
    private async Task JudgeAsync()
    {
        foreach (IProjectHost host in _hosts)
        {
            await Wait.UntilAsync(() => FindProblemAsync(host, countsRuns: true), _context.Cancellation, Patience);
        }
        await Wait.UntilAsync(FindTroubleAsync, _context.Cancellation, Patience);

        _project.Orders++;
        foreach (IProjectHost host in _hosts)
        {
            Assert.Equal((true, _project.State), await Visitor.AskAsync(StateUrl(host), post: "{}"));
        }
        Assert.Empty(_rack.Machines.SelectMany(machine => machine.TakeCrashes()));
    }

    private async Task<string?> FindProblemAsync(IProjectHost host, bool countsRuns)
    {
        (_, string state) = await Visitor.AskAsync(StateUrl(host));
        bool isRight = countsRuns ? state == _project.State : state.StartsWith(_project.StateWithoutRuns + ",", StringComparison.Ordinal);
        if (!isRight) return $"{host.Name} answers \"{state}\", and not \"{_project.State}\"";

        foreach ((string place, string wanted) in _project.Files())
        {
            (_, string text) = await Visitor.AskAsync($"http://{host.Address}:{place}");
            if (text != wanted) return $"{host.Name} serves \"{text}\" at {place}, and not \"{wanted}\"";
        }
        foreach (int port in _project.HasProxy ? [SiteProject.WebPort, SiteProject.ProxyPort] : (int[])[SiteProject.WebPort])
        {
            string note = await AskNotesAsync(host, port, "note");
            if (note != $"{_project.Note}") return $"{host.Name} serves the note \"{note}\" at {port}, and not {_project.Note}";
        }
        return null;
    }

    private async Task<string?> FindTroubleAsync()
    {
        var why = await _rack.View.GetAsync("/hive/v1/why?namespace=site");
        return $"{why?["verdict"]}" == "healthy" ? null : $"`why` says {why?.ToJsonString()}";
    }

    private async Task StartDockerAsync(string compose)
    {
        string folder = Path.Combine(_home.FullName, "docker");
        _dockerMachine = new Machine(_rack.Site, Rack.Spare, folder, _context.Logs, (_, _, _) => { }) { HasTrueClock = true };
        var docker = new DockerHost(_dockerMachine, compose, _project);
        await docker.StartAsync(Registry, DiskMebibytes);
        _hosts.Add(docker);
    }

    private async Task StartRegistryAsync()
    {
        string settings = Path.Combine(_home.FullName, "registry.yml");
        await File.WriteAllTextAsync(settings, $$"""
            version: 0.1
            log: {level: error, accesslog: {disabled: true} }
            storage: {filesystem: {rootdirectory: {{_home.FullName}}/registry} }
            http: {addr: "{{Registry}}"}
            """);
        string serve = $"exec docker-registry serve '{settings}' >'{_context.Logs}/registry.log' 2>&1";
        _registry = Tool.Start("nsenter", [$"--net={_rack.Site.Place(Site.Client)}", "sh", "-c", serve]);
        await Poll.UntilAsync(async () => (await Visitor.AskAsync($"http://{Registry}/v2/")).Ok, "the registry answers");
    }

    private Task<string> PublishAsync(string image, int version) =>
        _rack.Site.RunAsync(Site.Client, $"{SiteProject.Sources}/make-image {_home.FullName}/images {Registry}/{image} {version}");
}
