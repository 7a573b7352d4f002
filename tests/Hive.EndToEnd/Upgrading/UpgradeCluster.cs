using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Upgrading;

/// <summary>Three installed machines with a queen and a drone, and one with a drone. They serve a site.</summary>
public sealed class UpgradeCluster : IAsyncLifetime
{
    /// <summary>The new program, on the first machine.</summary>
    public const string NewProgram = "/root/new";

    /// <summary>The place of <see cref="Release"/> on each machine.</summary>
    public const string EarlierProgram = "/root/earlier/hive";

    /// <summary>The setting <c>ingressAddress</c>.</summary>
    public const string OneAddress = "10.217.0.200";

    /// <summary>A smaller cluster lacks the last machines.</summary>
    public int Size { get; init; } = 4;

    /// <summary>The program that is installed first. Null for the one under test.</summary>
    public string? Release { get; init; }

    public IEnumerable<int> All => Enumerable.Range(1, Size);

    private string FirstProgram => Release is null ? Rack.Hive : EarlierProgram;

    public Rack Machines { get; private set; } = null!;

    public KubernetesClient Client { get; private set; } = null!;

    public static HttpClient Browser() => new(new SocketsHttpHandler { UseProxy = false });

    public static Uri SiteOf(int machine) => new($"http://{Site.Address(machine)}/");

    public static Uri SharedSite { get; } = new($"http://{OneAddress}/");

    public async Task InitializeAsync()
    {
        Machines = await Rack.StartEmptyAsync(Size);
        foreach (int machine in Release is null ? [] : All)
        {
            string folder = Path.GetDirectoryName(Machines.FileOf(machine, EarlierProgram))!;
            (await Tool.RunAsync("cp", ["-rLT", Path.GetDirectoryName(Release)!, folder])).Must();
        }
        (await Machines.RunAsync(1, FirstProgram, "install", "--address", Site.Address(1))).Must();
        await ShellAsync(1, $"hive config set nodeTimeout {ClusterApi.LongNodeTimeout}");
        await JoinAsync(2, "--queen", "--name queen-2 --drone drone-2");
        if (Size >= 3) await JoinAsync(3, "--queen", "--name queen-3 --drone drone-3");
        if (Size >= 4) await JoinAsync(4, "", "--name drone-4");
        Client = KubernetesClient.Connect(Machines.ProfileOf(Math.Min(Size, 3)));
        await Client.UntilNodesAreReadyAsync(Size);
        File.Copy(Path.Combine(Tool.Repository, "examples", "example-deployment.yaml"), Machines.FileOf(1, "/root/web.yaml"));
        await ShellAsync(1,
            "sed -i 's/periodSeconds: 1/periodSeconds: 1\\n            timeoutSeconds: 60/' web.yaml; hive apply -f web.yaml");
        await Machines.KubectlAsync(1, "create", "ingress", "web", "--rule=/*=web:80");
        await ShellAsync(1,
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=web.test -keyout tls.key -out tls.crt");
        await Machines.KubectlAsync(1, "create", "secret", "tls", "web", "--cert=/root/tls.crt", "--key=/root/tls.key");
        await Machines.KubectlAsync(1, "create", "ingress", "secure", "--rule=web.test/*=web:80,tls=web");
        await ShellAsync(1, $"hive config set ingressAddress {OneAddress}");
        await UntilWellAsync();
    }

    public async Task DisposeAsync()
    {
        Client?.Dispose();
        if (Machines is not null) await Machines.DisposeAsync();
    }

    public async Task JoinAsync(int machine, string token, string names)
    {
        string line = await ShellAsync(1, $"hive token create {token}");
        await ShellAsync(machine, $"{FirstProgram} {line.Split(' ', 2)[1]} {names} --install");
    }

    public async Task<string> ShellAsync(int machine, string script) =>
        (await Machines.RunAsync(machine, "sh", "-ec", $"cd; {script}")).Must().Output.Trim();

    public Task<ToolResult> UpgradeAsync(string options = "--steady 1s", string client = Rack.Hive) =>
        Machines.RunAsync(1, TimeSpan.FromMinutes(15), "sh", "-c", $"cd; exec {client} upgrade {NewProgram} --yes {options}");

    /// <summary>Makes a working program with another digest, and returns that. A managed one gets a real size.</summary>
    public async Task<string> BuildAsync()
    {
        await ShellAsync(1,
            $"cp {Rack.Hive} {NewProgram}; truncate -s '>64M' {NewProgram}; echo {Guid.NewGuid()} >>{NewProgram}");
        return await ShellAsync(1, $"cksum <{NewProgram}");
    }

    /// <param name="fault">Statements in C.</param>
    public async Task BuildBrokenAsync(string verb, string fault) => (await Tool.RunAsync("gcc",
    [
        $"-DVERB=\"{verb}\"", $"-DFAULT={fault}", "-o", Machines.FileOf(1, NewProgram),
        Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Upgrading", "broken.c"),
    ])).Must();

    /// <summary>For each machine, the distinct digests of its command and its services' processes. A CRC saves a minute.</summary>
    public Task<string[]> DigestsAsync() => Task.WhenAll(All.Select(DigestAsync));

    public Task<string> DigestAsync(int machine) => ShellAsync(machine, """
        processes=$(systemctl show --value -p MainPID 'hive-queen@*' 'hive-drone@*' | sed -n 's|..*|/proc/&/exe|p')
        sums=$(cksum /usr/local/bin/hive $processes)
        echo "$sums" | cut -d ' ' -f 1,2 | uniq
        """);

    public Task<string> KeptDigestAsync(int machine) =>
        ShellAsync(machine, "cksum <$(dirname $(realpath /usr/local/bin/hive))/.hive-before-upgrade.bin");

    public async Task<string[]> ContainersAsync() =>
        [.. (await Client.UntilAsync(ClusterApi.Core + "/pods", _ => true, "it answers")).Items()
            .Select(pod => $"{pod["metadata"]!["uid"]} {pod.FirstContainer()!["restartCount"]} {pod.FirstContainer()!["state"]}")];

    /// <summary>Waits until a machine has the new program installed, and no verdict.</summary>
    public Task UntilOnTrialAsync(int machine) => Poll.UntilAsync(
        () => HasSpare(machine, ".hive.previous") && !HasSpare(machine, ".hive.next"), "the machine has switched", Tool.Timeout);

    public async Task UntilWellAsync()
    {
        await Client.UntilAsync("/hive/v1/upgrade", view => view["members"]!.AsArray().All(member => member!["problem"] is null),
            "all members are healthy", rest: TimeSpan.FromMilliseconds(200));
        await Client.UntilAsync(ClusterApi.Core + "/pods", pods => pods.Items().Count(ClusterApi.IsReady) == 3, "the pods are ready");
        using HttpClient browser = Browser();
        await Poll.UntilAsync(async () => await UpgradeLoad.VisitAsync(browser, SharedSite) is null, "the one address answers");
        foreach (int machine in All)
        {
            await Poll.UntilAsync(async () => await UpgradeLoad.VisitAsync(browser, SiteOf(machine)) is null, "the site answers");
            await Poll.UntilAsync(() => !HasLeftovers(machine), $"machine {machine} has deleted what the upgrade needed");
        }
    }

    private bool HasLeftovers(int machine) => HasSpare(machine, ".hive.*")
        || Directory.Exists(Machines.FileOf(machine, "/var/lib/hive-upgrade"))
        || Directory.Exists(Machines.FileOf(machine, $"/var/lib/hive/queen-{machine}/upgrade"));

    private bool HasSpare(int machine, string pattern) =>
        Directory.GetFiles(Machines.FileOf(machine, "/usr/local/bin"), pattern).Length > 0
        || Directory.GetFiles(Machines.FileOf(machine, "/usr/local/lib/hive"), pattern).Length > 0;
}
