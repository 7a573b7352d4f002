using System.CommandLine;
using Hive.EndToEnd.Suites;

namespace Hive.EndToEnd.Composing.Lives;

/// <summary>How a new image of the backend gets to its machines.</summary>
internal enum Shipment { NewTag, Pull, PullPolicy }

internal sealed record LifeStep(string Name, Func<LivesRun, Task> RunAsync) : Step(Name)
{
    public static IReadOnlyList<LifeStep> All { get; } =
    [
        new("same-files", run => run.UpAsync(_ => { })),
        new("variable", run => run.ReplaceBackendAsync(project => project.Variable++)),
        new("new-tag", run => run.ShipAsync(Shipment.NewTag)),
        new("pull", run => run.ShipAsync(Shipment.Pull)),
        new("pull-policy", run => run.ShipAsync(Shipment.PullPolicy)),
        new("replicas", run => run.UpAsync(project => project.Replicas = (project.Replicas % 3) + 1)),
        new("proxy", run => run.AddProxyAsync()),
        new("viewer", run => run.ViewAsync()),
        new("page", run => run.UpAsync(project => project.Page++)),
        new("photo", run => run.UpAsync(project => project.HasPhoto = true)),
        new("one-off", run => run.UpAsync(project => project.HasSeed = true)),
        new("add-or-remove", run => run.UpAsync(AddOrRemove)),
        new("rename", run => run.UpAsync(Rename)),
        new("share", run => run.UpAsync(project => project.SharesDumps = project.Writer is not null)),
        new("absence", run => run.RemoveAndAddAsync()),
        new("dnsrr", run => run.ShipInModeAsync("deploy: {endpoint_mode: dnsrr}")),
        new("global", run => run.ShipInModeAsync("deploy: {mode: global}")),
        new("wrong-port", run => run.ShipWrongPortAsync()),
        new("restart", run => run.RestartInPlaceAsync()),
        new("crash", run => run.OnEachHostAsync(host => host.CrashAsync())),
        new("reboot", run => run.OnEachHostAsync(host => host.RebootAsync())),
        new("lose-node", run => run.LoseBackendAsync()),
        new("drain", run => run.DrainAsync()),
        new("down-and-up", run => run.DownAndUpAsync()),
    ];

    private static void AddOrRemove(SiteProject project)
    {
        project.Writer = project.Writer is null ? "writer" : null;
        project.Additions++;
        project.SharesDumps = false;
    }

    private static void Rename(SiteProject project) => project.Writer = project.Writer switch
    {
        null => null,
        "writer" => "renamed_writer",
        _ => "writer",
    };
}

internal sealed class LivesSuite() : SeededSuite("lives", "a Compose project through its versions, with Docker as the judge")
{
    public static readonly Option<string> Compose = SuiteOptions.Program("--compose", "Docker Compose, which then runs the project too");

    public static readonly Option<string> Release = SuiteOptions.Program("--release", "an earlier Hive, which applies the first version");

    public override IReadOnlyList<Step> Steps => LifeStep.All;

    public override string[] Programs =>
    [
        "runc", "docker-registry", "skopeo", "/usr/sbin/nginx", "/usr/sbin/php-fpm8.2", "redis-server", "/usr/lib/postgresql",
        "/usr/sbin/mariadbd",
    ];

    public override Option[] Settings => [SuiteOptions.Runtime, Compose, Release];

    public override TestBed CreateBed(BedContext context) => new LivesRun(context);
}
