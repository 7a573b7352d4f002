using System.Text.Json.Nodes;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Hive.TestKit.Racks;
using StandbyRecord = Hive.Objects.StandbyRecord;

namespace Hive.EndToEnd.Remedies;

/// <summary>Three machines, and a claim <c>diary</c> of the class <c>standby</c> with the file <c>notes</c>.</summary>
internal sealed class RemedyRack(Action<string> say) : IAsyncDisposable
{
    public const string Space = "shop", Claim = "diary", Core = $"/api/v1/namespaces/{Space}";

    /// <summary>A failover waits for this time, and a drone on a busy machine must not reach it.</summary>
    private const string NodeTimeout = "20s";

    public Rack Rack { get; } = new(
        new RackOptions(Runtime.Process, Tool.Hive, TestLogs.CreateFolder($"remedies-{Guid.NewGuid():N}"), ("nodeTimeout", NodeTimeout))
        {
            DiskMebibytes = 1024,
            HasTrueClocks = true,
        },
        say);

    /// <summary>The machine whose queen kubectl calls. It must be on, because kubectl knows only one server.</summary>
    public Machine Server { get => field ?? Rack.Machines[0]; set; }

    public static Task UntilAsync(Func<Task<string?>> findProblem) => Wait.UntilAsync(findProblem, CancellationToken.None);

    /// <summary>A pod that has a claim at <c>/data</c>.</summary>
    public static string PodSpec(string claim) => $$"""
        {terminationGracePeriodSeconds: 1, volumes: [{name: data, persistentVolumeClaim: {claimName: {{claim}} } }],
         containers: [{name: main, image: 'local/shop:1', command: [sleep, '3600'], volumeMounts: [{name: data, mountPath: /data}]}]}
        """;

    public static async Task<RemedyRack> StartAsync(Action<string> say)
    {
        var site = new RemedyRack(say);
        try
        {
            await site.Rack.StartAsync(CancellationToken.None);
            await UntilAsync(site.Rack.View.NodesProblemAsync);
            await site.KubectlAsync("create", "namespace", Space);
            await UntilAsync(async () => await site.AskAsync($"{Core}/serviceaccounts/default") is null ? "the namespace is empty" : null);
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    public Task AddClaimAsync() => CreateAsync($$"""
        {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: {{Claim}} },
         spec: {storageClassName: standby, accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi} } } }
        """);

    public Task AddDeploymentAsync() => CreateAsync($$"""
        {apiVersion: apps/v1, kind: Deployment, metadata: {name: writer}, spec: {selector: {matchLabels: {app: writer} },
         strategy: {type: Recreate}, template: {metadata: {labels: {app: writer} }, spec: {{PodSpec(Claim)}} } } }
        """);

    public Task AddPodAsync(string name, string claim) =>
        CreateAsync($"{{apiVersion: v1, kind: Pod, metadata: {{name: {name}, labels: {{app: {name}}}}}, spec: {PodSpec(claim)}}}");

    public Task CreateAsync(string manifest) => RunKubectlAsync($"---\n{manifest}", ["create", "--validate=false", "-f", "-"]);

    public Task<string> KubectlAsync(params string[] words) => RunKubectlAsync(null, words);

    public Task<JsonNode?> AskAsync(string path) => Rack.View.GetAsync(path);

    public Task<Advice> UntilToldAsync(string text) => Advice.UntilToldAsync(AskAsync, text);

    public Task TypeAsync(string line)
    {
        say(line);
        return PrintedCommand.RunAsync(Rack.Site.Place(Site.Client), Rack.Profile, line);
    }

    public Machine MachineOf(string? node) => Rack.Machines.Single(machine => machine.Node == node);

    public Machine ThirdOf(StandbyRecord record) => Rack.Machines.Single(machine => !record.Nodes.Contains(machine.Node));

    /// <summary>Runs a script in the pod with this label, once that is ready. Returns its output.</summary>
    public async Task<string> RunInAsync(string app, string script)
    {
        string? pod = null;
        await UntilAsync(async () =>
        {
            IEnumerable<PodState> pods = (await AskAsync($"{Core}/pods"))?.Items().Select(PodState.Of) ?? [];
            pod = pods.FirstOrDefault(one => one.App == app && one.IsReady)?.Name;
            return pod is null ? $"no pod of {app} is ready" : null;
        });
        return await KubectlAsync("exec", pod!, "--", "sh", "-ec", script);
    }

    public Task WriteAsync(string word) => RunInAsync("writer", $"echo -n '{word} ' >>/data/notes; sync");

    public Task<string> ReadAsync(string app) => RunInAsync(app, "cat /data/notes");

    /// <summary>Returns when the standby has the word in a whole snapshot.</summary>
    public async Task<StandbyRecord> WriteToBothAsync(string word)
    {
        await WriteAsync(word);
        StandbyRecord record = await UntilProtectedAsync();
        Machine standby = MachineOf(record.Standby);
        string volume = await VolumeAsync();
        string mount = (await standby.RunAsync($"findmnt -nlo TARGET -t btrfs | grep {volume}/mount$")).Must().Output.Trim();
        bool HasArrived() => Directory.GetDirectories(standby.Root + mount).Any(snapshot => HasWord(snapshot, volume, word));
        await Poll.UntilAsync(HasArrived, $"the standby has {word}");
        return record;
    }

    public Task<StandbyRecord> UntilProtectedAsync() => UntilRecordAsync(
        record => record is { IsSettled: true, HasCopy: true, LateSince: null, Candidate: null, Retired: [] });

    public async Task<StandbyRecord> UntilRecordAsync(Func<StandbyRecord, bool> isWanted)
    {
        StandbyRecord? record = null;
        await UntilAsync(async () =>
        {
            JsonNode? volume = await AskAsync($"/api/v1/persistentvolumes/{await VolumeAsync()}");
            record = StandbyJson.Read<StandbyRecord>($"{volume?["metadata"]?["annotations"]?[Objects.StandbyStorage.Annotation]}");
            return record is not null && isWanted(record) ? null : $"the record is {StandbyJson.Write(record)}";
        });
        return record!;
    }

    /// <summary>Types the remedy's <c>volume restore</c>, and returns the notes in the new claim.</summary>
    public async Task<string> FetchAsync(Advice advice)
    {
        string restore = advice.Command("hive volume restore", ("NAME", "kept"));
        await UntilAsync(() => FindAbsentFolderAsync(restore.Split(' ')[3]));
        await TypeAsync(restore);
        await KubectlAsync("get", "pvc", "kept");
        await AddPodAsync("reader", "kept");
        return await ReadAsync("reader");
    }

    public ValueTask DisposeAsync() => Rack.DisposeAsync();

    private static bool HasWord(string snapshot, string volume, string word)
    {
        try
        {
            bool isWhole = File.Exists(snapshot + ".whole");
            return isWhole && File.ReadAllText($"{snapshot}/{volume}/notes").Contains(word, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            // The snapshot is older than the file, or has just been deleted.
            return false;
        }
    }

    private async Task<string> RunKubectlAsync(string? input, string[] words)
    {
        string server = $"https://{Site.Address(Server.Number)}:{Rack.ApiPort}";
        return (await Rack.KubectlAsync(input, ["--server", server, "-n", Space, .. words])).Must().Output.Trim();
    }

    /// <summary>A node keeps its files a moment after the warning has named them.</summary>
    private async Task<string?> FindAbsentFolderAsync(string folder)
    {
        JsonNode?[] lists = await Task.WhenAll(Rack.Machines.Select(machine => AskAsync($"/hive/v1/nodes/{machine.Node}/volumes")));
        return lists.Any(list => $"{list}".Contains($"\"{folder}\"", StringComparison.Ordinal)) ? null : $"no node has the folder {folder}";
    }

    private async Task<string> VolumeAsync() => $"{(await AskAsync($"{Core}/persistentvolumeclaims/{Claim}"))?["spec"]?["volumeName"]}";
}
