using System.Globalization;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Copies;

/// <summary>The pod <c>busy</c> on the first machine, with the claims <c>data</c> and <c>log</c>, and the judge of their copies.</summary>
internal sealed class BusyDatabases(Rack rack) : IDisposable
{
    private const int Count = 4;
    private static readonly string Sources = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Copies");
    private static readonly string[] Claims = ["data", "log"];
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("hive-copies-");

    public Machine Machine => rack.Machines[0];

    public string PathOf(string name) => Path.Combine(_home.FullName, name);

    public async Task PushImageAsync()
    {
        (await Tool.RunAsync(Path.Combine(Tool.Repository, "examples", "shop", "make-images"), [PathOf("images"), "1"])).Must();
        (await HiveAsync("image", "push", PathOf("images/shop-db.tar"))).Must();
    }

    /// <param name="scale">That of pgbench. Each step is about 15 MB.</param>
    public async Task StartAsync(int scale)
    {
        Needs.Installed("runc", "gcc", "restic", "sqlite3", "/usr/lib/postgresql");
        const string Tools = "mkdir $0; cp $1/databases $(ls -v /usr/lib/postgresql/*/bin/pgbench | tail -n 1) $0; "
            + "gcc -O1 -o $0/ledger $1/ledger.c; chmod -R a+rx $0";
        (await Tool.RunAsync("sh", ["-ec", Tools, PathOf("tools"), Sources])).Must();
        string claims = string.Concat(Claims.Select(name => $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: {{name}}}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Gi} } }
            ---

            """));
        (await rack.KubectlAsync(claims + Pod("busy", "", Machine, $"run, '{scale}'"), "apply", "-f", "-")).Must();
        await Poll.UntilAsync(IsReadyAsync, "the databases", Poll.Limit * (1 + (scale / 20)));
    }

    public async Task EnableBackupsAsync()
    {
        string empty = Path.Combine(Tool.Repository, "tests/Hive.Tests/Backups/empty-repository.tar.gz");
        (await Tool.RunAsync("tar", ["-xf", empty, "-C", _home.CreateSubdirectory("repository").FullName])).Must();
        await File.WriteAllTextAsync(PathOf("password"), "open sesame");
        (await HiveAsync("backup", "enable", PathOf("repository"), "--password-file", PathOf("password"))).Must();
    }

    /// <summary>The number of committed transactions of each database.</summary>
    public async Task<long[]> CountAsync() =>
        [.. Lines((await rack.KubectlAsync(null, "exec", "busy", "--", "/tools/databases", "count")).Must()).Select(Number)];

    public async Task AwaitWritesAsync() => (await rack.KubectlAsync(null, "exec", "busy", "--", "/tools/databases", "await")).Must();

    /// <summary>Restores the newest backup on the second machine, and checks its databases. Returns null if all is well.</summary>
    public async Task<string?> JudgeRestoreAsync(int round, long[] acknowledged)
    {
        string pod = $"check-{round}";
        Machine other = rack.Machines[1];
        foreach (string claim in Claims)
        {
            (await HiveAsync("backup", "restore", "claim", claim, "--as", $"{claim}-{round}", "--node", other.Node)).Must();
        }
        (await rack.KubectlAsync(Pod(pod, $"-{round}", other, "check"), "create", "--validate=false", "-f", "-")).Must();
        await Poll.UntilAsync(async () => await StatusAsync(pod, "phase") is "Succeeded" or "Failed", "the check");
        string[] lines = Lines((await rack.KubectlAsync(null, "logs", pod)).Must());
        (await rack.KubectlAsync(null, ["delete", $"pod/{pod}", .. Claims.Select(claim => $"pvc/{claim}-{round}")])).Must();

        if (lines.Length != 2 * Count || lines.Take(Count).Any(verdict => verdict != "ok")) return string.Join(" | ", lines);
        bool hasAllRows = lines.Skip(Count).Select(Number).Zip(acknowledged).All(pair => pair.First >= pair.Second);
        return hasAllRows ? null : $"it has {string.Join(", ", lines.Skip(Count))} of {string.Join(", ", acknowledged)} rows";
    }

    public Task<ToolResult> HiveAsync(params string[] words) => rack.HiveAsync(words, TimeSpan.FromMinutes(30));

    public void Dispose() => _home.Delete(recursive: true);

    private static string[] Lines(ToolResult result) => result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private async Task<bool> IsReadyAsync()
    {
        bool hasEnded = await StatusAsync("busy", "phase") is "Succeeded" or "Failed";
        if (hasEnded) throw new InvalidOperationException((await HiveAsync("logs", "busy")).All);
        return (await StatusAsync("busy", "containerStatuses")).Contains("\"ready\": true", StringComparison.Ordinal);
    }

    private async Task<string> StatusAsync(string pod, string field) =>
        $"{(await rack.View.GetAsync($"/api/v1/namespaces/default/pods/{pod}"))?["status"]?[field]}";

    private string Pod(string name, string claimSuffix, Machine machine, string arguments) => $$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{name}}}
        spec:
          restartPolicy: Never
          nodeSelector: {kubernetes.io/hostname: {{machine.Node}}}
          containers:
            - name: databases
              image: shop-db:1
              command: [/tools/databases, {{arguments}}]
              startupProbe: {exec: {command: [cat, /tmp/ready]}, periodSeconds: 2, timeoutSeconds: 60, failureThreshold: 9999}
              livenessProbe: {exec: {command: [cat, /tmp/ready]}, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 1}
              volumeMounts: [{name: data, mountPath: /data}, {name: log, mountPath: /log}, {name: tools, mountPath: /tools}]
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: data{{claimSuffix}}} }
            - {name: log, persistentVolumeClaim: {claimName: log{{claimSuffix}}} }
            - {name: tools, hostPath: {path: {{PathOf("tools")}}} }
        """;
}
