using System.Text.Json.Nodes;
using Hive.EndToEnd.Shop;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Hive.TestKit.Racks;
using StandbyRecord = Hive.Objects.StandbyRecord;

namespace Hive.EndToEnd.Failovers;

/// <summary>The shop with its volumes of the class <c>standby</c>. "Primary" and "standby" mean those of the orders.</summary>
internal sealed class StandbyShop(Owner owner, Visitor visitor, CancellationToken cancellation)
{
    public const string Orders = "orders";

    public Owner Owner => owner;

    public Visitor Visitor => visitor;

    public Machine Primary { get; private set; } = null!;

    public Machine Standby { get; private set; } = null!;

    public Machine Third => owner.Rack.Machines.Single(machine => machine != Primary && machine != Standby);

    /// <summary>Runs a command in the shop's namespace, and returns its output.</summary>
    public async Task<string> HiveAsync(params string[] words) => (await owner.TypeAsync([.. words, "-n", Owner.Namespace])).Must().Output;

    public async Task<string> KubectlAsync(string? input, params string[] words) =>
        (await owner.Rack.KubectlAsync(input, ["-n", Owner.Namespace, .. words])).Must().Output.Trim();

    public Machine MachineOf(string? node) => owner.Rack.Machines.Single(machine => machine.Node == node);

    public Task<string> AddClaimAsync(string name, string more = "", string kind = "standby") => KubectlAsync($$"""
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: {{name}} }
        spec: {storageClassName: {{kind}}, accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi} } {{more}} }
        """, "create", "-f", "-");

    public async Task<JsonNode[]> ListVolumesAsync()
    {
        ToolResult list = await owner.TypeAsync("volume", "list", "-o", "json");
        return [.. JsonNode.Parse(list.Must().Output)!.AsArray().OfType<JsonNode>()];
    }

    /// <summary>The names under which a node keeps its copy if it has missed a change to the class local.</summary>
    public HashSet<string> FormerCopies { get; } = [];

    /// <summary>Call it before a change to the class local that a node may miss.</summary>
    public async Task NoteEndOfClassAsync()
    {
        if (await RecordAsync() is not { } record) return;
        string volume = await VolumeOfAsync(Orders);
        FormerCopies.Add(Objects.StandbyStorage.KeptFolder(volume, record.Epoch));
    }

    /// <summary>Gives both of the shop's claims this class, unless they have it.</summary>
    public async Task SetClassAsync(string kind)
    {
        foreach (string claim in (string[])[Orders, "invoices"])
        {
            string present = await KubectlAsync(null, "get", "pvc", claim, "-o", "jsonpath={.spec.storageClassName}");
            if (present != kind) await HiveAsync("volume", "class", claim, kind);
        }
    }

    public Task<string> InDatabaseAsync(string script) => KubectlAsync(null, "exec", "deployment/db", "--", "sh", "-ec", script);

    public Task<JsonNode?> GetAsync(string resource) => owner.Rack.View.GetAsync($"/api/v1/namespaces/{Owner.Namespace}/{resource}");

    public async Task<string> VolumeOfAsync(string claim) =>
        $"{(await GetAsync($"persistentvolumeclaims/{claim}"))?["spec"]?["volumeName"]}";

    /// <summary>Returns null if no queen answers, or if the volume has no record.</summary>
    public async Task<StandbyRecord?> RecordAsync(string claim = Orders)
    {
        JsonNode? volume = await owner.Rack.View.GetAsync($"/api/v1/persistentvolumes/{await VolumeOfAsync(claim)}");
        return StandbyJson.Read<StandbyRecord>($"{volume?["metadata"]?["annotations"]?[Objects.StandbyStorage.Annotation]}");
    }

    public Task UntilAsync(Func<Task<string?>> findProblem) => Wait.UntilAsync(findProblem, cancellation);

    public async Task<StandbyRecord> UntilRecordAsync(Func<StandbyRecord, bool> isWanted, string claim = Orders)
    {
        StandbyRecord? record = null;
        await UntilAsync(async () =>
        {
            record = await RecordAsync(claim);
            return record is not null && isWanted(record) ? null : $"the record of {claim} is {StandbyJson.Write(record)}";
        });
        return record!;
    }

    public Task<StandbyRecord> UntilProtectedAsync(string claim) => UntilRecordAsync(
        record => record is { IsStarted: true, HasCopy: true, LateSince: null, Change: null, Problem: null, Candidate: null, Retired: [] },
        claim);

    public Task UntilServingAsync() => UntilAsync(async () => (await visitor.NextAsync(6)).FirstOrDefault(visit => !visit.Ok)?.Text);

    public async Task UntilMovedAsync()
    {
        owner.Rack.View.Avoid(Primary.Number);
        await UntilRecordAsync(record => record.Primary != Primary.Node);
        await UntilServingAsync();
    }

    /// <summary>Waits until <c>hive why</c> has a rule.</summary>
    public Task UntilToldAsync(string rule) => UntilAsync(async () =>
    {
        string report = $"{await owner.Rack.View.GetAsync($"/hive/v1/why?namespace={Owner.Namespace}")}";
        return report.Contains($"\"{rule}\"", StringComparison.Ordinal) ? null : $"`why` lacks {rule}: {report}";
    });

    /// <summary>Waits until all machines work, the shop serves, and both volumes have a current standby.</summary>
    public async Task<StandbyRecord> SettleAsync()
    {
        await UntilAsync(async () => await owner.Rack.View.NodesProblemAsync() ?? await owner.Rack.View.QueensProblemAsync());
        await UntilProtectedAsync("invoices");
        StandbyRecord record = await UntilProtectedAsync(Orders);
        await UntilAsync(async () =>
        {
            PodState[] pods = [.. (await GetAsync("pods"))?.Items().Select(PodState.Of).Where(pod => !pod.HasEnded) ?? []];
            return pods.Length >= 5 && pods.All(pod => pod.IsReady) ? null : "a pod is not ready";
        });
        await UntilServingAsync();
        Primary = MachineOf(record.Primary);
        Standby = MachineOf(record.Standby);
        return record;
    }

    /// <summary>After a reboot, the API shows the pods of the former boot as ready until its session has expired.</summary>
    public async Task<StandbyRecord> SettleAfterRebootsAsync()
    {
        await SettleAsync();
        foreach (Machine machine in owner.Rack.Machines)
        {
            string boot = (await machine.RunAsync("cat /proc/sys/kernel/random/boot_id")).Must().Output.Trim();
            await UntilAsync(() => FindFormerBootAsync(machine, boot));
        }
        await UntilServingAsync();
        return await SettleAsync();
    }

    private async Task<string?> FindFormerBootAsync(Machine machine, string boot)
    {
        JsonNode? node = await owner.Rack.View.GetAsync($"/api/v1/nodes/{machine.Node}");
        string shown = $"{node?["status"]?["nodeInfo"]?["bootID"]}";
        return shown.StartsWith(boot, StringComparison.Ordinal) ? null : $"{machine.Node} shows the boot {shown}, and not {boot}";
    }

    /// <summary>Runs a script in a pod that has the claim at <c>/data</c>, and its folder <c>sub</c> at <c>/sub</c>.</summary>
    public async Task<string> RunWithAsync(string claim, string script, string security = "{}")
    {
        string pod = $$"""
            {kind: Pod, apiVersion: v1, metadata: {name: reader}, spec: {restartPolicy: Never, securityContext: {{security}},
              volumes: [{name: data, persistentVolumeClaim: {claimName: {{claim}} } }],
              containers: [{name: main, image: "shop-db:1", command: [sh, -ec, "{{script}}"],
                volumeMounts: [{name: data, mountPath: /data}, {name: data, mountPath: /sub, subPath: sub}]}]} }
            """;
        await KubectlAsync("---\n" + pod, "create", "-f", "-");
        await UntilAsync(async () => await GetAsync("pods/reader") is { } now && PodState.Of(now).HasEnded ? null : "the reader runs");
        bool hasSucceeded = $"{(await GetAsync("pods/reader"))?["status"]?["phase"]}" == "Succeeded";
        string output = await KubectlAsync(null, "logs", "reader");
        Xunit.Assert.True(hasSucceeded, output);
        await KubectlAsync(null, "delete", "pod", "reader");
        return output;
    }
}
