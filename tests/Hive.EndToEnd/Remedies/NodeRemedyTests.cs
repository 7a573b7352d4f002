using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Remedies;

/// <summary>The commands that <c>hive why</c> prints for nodes and their local volumes are typed into a shell, and must mend.</summary>
public sealed class NodeRemedyTests : IAsyncLifetime
{
    private const string Space = "shop", Core = $"/api/v1/namespaces/{Space}";

    /// <summary>On a disk of this size, a shortage begins below 6.4 MiB of room, and ends at 7.7 MiB.</summary>
    private const int DiskMebibytes = 128, FreeMebibytes = 2;

    private TestCluster _cluster = null!;

    public Task InitializeAsync()
    {
        Needs.Root();
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Remedies_for_full_disks_and_scattered_claims_mend()
    {
        _cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 5);
        foreach (string node in _cluster.Drones.Take(3))
        {
            await ShellAsync($"mkdir -p {node}; mount -t tmpfs -o size={DiskMebibytes}m tmpfs {node}");
        }
        await _cluster.StartAllAsync();
        await ApplyAsync($"{{apiVersion: v1, kind: Namespace, metadata: {{name: {Space}}}}}");
        await _cluster.Client.UntilNamespaceIsFilledAsync(Space);

        await Task.WhenAll(
            PushedImageAsync("drone-1"),
            FinishedPodAndDeletedVolumeAsync("drone-2"),
            LargeClaimAsync("drone-3", target: "drone-4"),
            ScatteredClaimsAsync("drone-4", "drone-5"));
    }

    [Fact]
    public async Task Remedies_for_expired_certificates_mend()
    {
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1, nodeTimeout: ClusterApi.ShortNodeTimeout);

        await Task.WhenAll(JoinedDroneAsync(), DroneWithoutTokenAsync());
    }

    private async Task PushedImageAsync(string node)
    {
        const string Image = "localhost:1/large:1";
        byte[] layer = TestLayers.Of(TestLayers.File("noise", RandomNumberGenerator.GetBytes(8 << 20)));
        await using (FileStream file = File.Create(In("large.tar"))) await TestLayers.Archive(Image, [], layer).CopyToAsync(file);
        (await _cluster.HiveAsync("image", "push", In("large.tar"), "--node", node)).Must();

        Advice advice = await FillDiskAsync(node, DiskUsers.PushedImages);
        await TypeAsync($"{advice.Command("hive image list")} | grep {Image}");
        await TypeAsync(advice.Command("hive image remove", ("IMAGE", Image)));

        await UntilRoomAsync(node, advice);
    }

    /// <summary>The drone frees finished pods by itself if that is enough. So the shortage needs both commands.</summary>
    private async Task FinishedPodAndDeletedVolumeAsync(string node)
    {
        await AddClaimAsync("old", node, mebibytes: 4);
        string volume = await VolumeOfAsync("old");
        (await _cluster.HiveAsync("delete", "pvc", "old", "-n", Space)).Must();
        await _cluster.Client.UntilGoneAsync($"/api/v1/persistentvolumes/{volume}");
        await RunToEndAsync("report", node, "yes $(seq -s - 1000) | head -c 3M");

        Advice advice = await FillDiskAsync(node, DiskUsers.FinishedPods);
        await TypeAsync($"{advice.Command("hive get pods")} | grep '^{Space} *report .*Completed'");
        await TypeAsync(advice.Command("hive delete pod", ("NAME", "report"), ("NAMESPACE", Space)));
        await Poll.UntilAsync(() => FreeBytesOf(node) > (FreeMebibytes + 2) << 20, "the logs are gone");
        await TypeAsync($"{advice.Command("hive volume list")} | grep '{volume}.*Deleted'");
        await TypeAsync($"{advice.Command("hive volume remove", ("NAME", volume))} --yes");

        await UntilRoomAsync(node, advice);
    }

    private async Task LargeClaimAsync(string node, string target)
    {
        await AddClaimAsync("rows", node, mebibytes: 8);
        await ApplyAsync(Pod("db", node: null, "exec sleep 600", "rows"));
        await UntilReadyAsync("db", node);

        Advice advice = await FillDiskAsync(node, $"{DiskUsers.Claim} {Space}/rows");
        await TypeAsync(advice.Command("hive volume move", ("CLAIM", "rows"), ("NAMESPACE", Space), ("NODE", target)));

        await UntilRoomAsync(node, advice);
        await UntilReadyAsync("db", target);
        Assert.Equal(8 << 20, new FileInfo(In($"{target}/claims/{await VolumeOfAsync("rows")}/file")).Length);
    }

    private async Task ScatteredClaimsAsync(string node, string other)
    {
        await AddClaimAsync("left", node, mebibytes: 1);
        await AddClaimAsync("right", other, mebibytes: 1);
        await ApplyAsync(Pod("both", node: null, "test -s /mnt/file && test -s /srv/file && exec sleep 600", "left", "right"));

        Advice advice = await Advice.UntilToldAsync(AskAsync, "no node reaches all its volumes");
        await TypeAsync($"{advice.Command("hive volume list")} | grep 'left .* {node} '");
        await TypeAsync(advice.Command("hive volume move", ("CLAIM", "right"), ("NODE", node)));

        await UntilReadyAsync("both", node);
        await advice.UntilEndedAsync(AskAsync);
    }

    private async Task JoinedDroneAsync()
    {
        const string Node = "joined";
        string[] data = ["--data", In("joined-machine")];
        string[] first = (await _cluster.HiveAsync("token", "create")).Must().Output.Trim().Split(' ');
        string listen = TestCluster.FreeAddresses(1)[0];
        _cluster.Start(Node, [Tool.Hive, .. first[1..], .. data, "--name", Node, "--listen", listen, "--runtime", "process"]);
        await _cluster.UntilReadyAsync(Node);
        Advice advice = await ExpireAsync(Node, In("joined-machine"));

        await _cluster.StopAsync(Node);
        await TypeAsync($"{advice.Command("hive token create")} >{In("line")}");
        string[] line = (await File.ReadAllTextAsync(In("line"))).Trim().Split(' ');
        _cluster.Start(Node, [Tool.Hive, .. line[1..], .. data]);

        await _cluster.UntilReadyAsync(Node);
        await advice.UntilEndedAsync(AskAsync);
    }

    /// <summary>The drone's machine has a copy of the cluster file and of its own certificates.</summary>
    private async Task DroneWithoutTokenAsync()
    {
        const string Node = "drone-1", Files = $"pki/{Node}.crt pki/{Node}.key";
        await ShellAsync($"mkdir -p machine/pki; cp cluster.json machine; cp pki/ca.crt machine/pki; ln -s ../{Node} machine");
        Advice advice = await ExpireAsync(Node, In("machine"));
        await ShellAsync($"cd machine; cp {Files} ../pki");

        await _cluster.StopAsync(Node);
        await TypeAsync($"cd {_cluster.Folder} && {advice.Command("hive certs")}");
        await ShellAsync($"cp {Files} machine/pki");
        StartDrone(Node, In("machine"));

        await _cluster.UntilReadyAsync(Node);
        await advice.UntilEndedAsync(AskAsync);
    }

    /// <summary>Starts a drone again as if it had been off for fourteen months.</summary>
    private async Task<Advice> ExpireAsync(string node, string machine)
    {
        await _cluster.StopAsync(node);
        using (CertificateAuthority authority = new CertificateFolder(_cluster.Pki).LoadAuthorityWithKey())
        {
            var subject = new CertificateSubject(CertificateNames.UserOfNode(node), CertificateNames.Nodes, [node]);
            DateTimeOffset issued = DateTimeOffset.UtcNow.AddMonths(-14);
            var folder = new CertificateFolder(Path.Combine(machine, "pki"));
            folder.Put(node, authority.Issue(subject, CertificateUse.Client | CertificateUse.Server, issued));
        }
        StartDrone(node, machine);
        return await Advice.UntilToldAsync(AskAsync, $"refuse the drone of node {node}, because its certificate expired");
    }

    private void StartDrone(string node, string machine) =>
        _cluster.Start(node, [Tool.Hive, "drone", "--cluster", $"{machine}/cluster.json", "--name", node, "--remove-pods-at-exit"]);

    /// <summary>Fills the rest of a disk with a file that stays, and waits until the diagnosis names this user of the disk.</summary>
    private async Task<Advice> FillDiskAsync(string node, string user)
    {
        await ShellAsync($"fallocate -l {FreeBytesOf(node) - (FreeMebibytes << 20)} {node}/ballast");
        Advice advice = await Advice.UntilToldAsync(AskAsync, $"{In(node)} is almost full. Most bytes");
        Assert.Contains(user, advice.Cause, StringComparison.Ordinal);
        return advice;
    }

    private async Task UntilRoomAsync(string node, Advice advice)
    {
        await advice.UntilEndedAsync(AskAsync);
        await _cluster.Client.UntilAsync(
            $"/api/v1/nodes/{node}", now => $"{now.Condition("DiskPressure")?["status"]}" == "False", "the shortage has ended");
    }

    private long FreeBytesOf(string node) => new DriveInfo(In(node)).AvailableFreeSpace;

    private async Task AddClaimAsync(string name, string node, int mebibytes)
    {
        await ApplyAsync($$"""
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: {{name}} },
             spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi} } } }
            """);
        await RunToEndAsync($"fill-{name}", node, $"head -c {mebibytes}M /dev/urandom >/mnt/file", name);
        (await _cluster.HiveAsync("delete", "pod", $"fill-{name}", "-n", Space)).Must();
        await _cluster.Client.UntilGoneAsync($"{Core}/pods/fill-{name}");
    }

    private async Task RunToEndAsync(string name, string node, string script, params string[] claims)
    {
        await ApplyAsync(Pod(name, node, script, claims));
        await _cluster.Client.UntilAsync($"{Core}/pods/{name}", pod => $"{pod["status"]?["phase"]}" == "Succeeded", "it has ended");
    }

    /// <summary>The pod has its first claim at <c>/mnt</c>, and a second one at <c>/srv</c>.</summary>
    private static string Pod(string name, string? node, string script, params string[] claims)
    {
        IEnumerable<string> volumes = claims.Select(claim => $"{{name: {claim}, persistentVolumeClaim: {{claimName: {claim}}}}}");
        IEnumerable<string> mounts = claims.Zip(["/mnt", "/srv"], (claim, path) => $"{{name: {claim}, mountPath: {path}}}");
        string selector = node is null ? "" : $"kubernetes.io/hostname: {node}";
        return $$"""
            {apiVersion: v1, kind: Pod, metadata: {name: {{name}} }, spec: {nodeSelector: { {{selector}} },
             restartPolicy: Never, terminationGracePeriodSeconds: 1, volumes: [{{string.Join(", ", volumes)}}],
             containers: [{name: c, image: 'hive.io/host:1', command: [sh, -c, '{{script}}'],
                           volumeMounts: [{{string.Join(", ", mounts)}}]}]} }
            """;
    }

    private Task<JsonNode> UntilReadyAsync(string pod, string node) => _cluster.Client.UntilAsync(
        $"{Core}/pods/{pod}", now => now.IsReady() && $"{now["spec"]!["nodeName"]}" == node, $"it runs on {node}");

    private async Task<string> VolumeOfAsync(string claim) =>
        $"{(await AskAsync($"{Core}/persistentvolumeclaims/{claim}"))!["spec"]!["volumeName"]}";

    private async Task<JsonNode?> AskAsync(string path) =>
        await _cluster.Client.GetAsync(path, CancellationToken.None) is { Ok: true } answer ? answer.Body : null;

    private async Task ApplyAsync(string manifest) =>
        (await _cluster.KubectlOfAsync("kubectl", $"---\n{manifest}", "create", "-n", Space, "--validate=false", "-f", "-")).Must();

    private Task<ToolResult> TypeAsync(string line) => PrintedCommand.RunAsync(_cluster, line);

    private async Task ShellAsync(string script) => (await Tool.RunAsync("sh", ["-ec", $"cd {_cluster.Folder}; {script}"])).Must();

    private string In(string name) => Path.Combine(_cluster.Folder, name);
}
