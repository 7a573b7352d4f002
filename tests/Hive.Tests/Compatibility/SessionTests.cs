using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Compatibility;

/// <summary>Scripts rely on exit codes, and on the position of each column.</summary>
public sealed partial class SessionTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private const string Objects = """
        {apiVersion: v1, kind: ConfigMap, metadata: {name: colours}, data: {sky: blue}}
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data}
        spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: writer}
        spec:
          restartPolicy: Never
          volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
          containers:
          - {name: c, image: "hive.io/host:1", command: [touch, /data/rows], volumeMounts: [{name: data, mountPath: /data}]}
        """;

    private TestCluster Cluster => small.Cluster;

    [Fact]
    public async Task Commands_keep_their_exit_codes_and_the_order_of_their_columns()
    {
        Needs.Installed("restic");
        string start = await PrepareAsync(), backup = "";
        string[] session = await File.ReadAllLinesAsync(Path.Combine(Tool.Repository, "tests/Hive.Tests/Compatibility/session.txt"));
        List<string> columns = [], changed = [];

        foreach (string line in session.Where(line => !line.StartsWith('#')))
        {
            string command = line.Split(' ', 2)[1];
            ToolResult result = await RunAsync(command.Split(' ').Select(word => word switch
            {
                "START" => start,
                "BACKUP" => backup,
                _ => word.Replace("FOLDER", Cluster.Folder, StringComparison.Ordinal),
            }));
            if (line != $"{result.ExitCode} {command}") changed.Add($"{line}: {result.All}");
            if (command == "backup list") backup = result.Must().Output.Split('\n')[1].Split(' ')[0];
            columns.AddRange(Header().Matches(result.Output).SelectMany(header => Positions("hive " + command,
                header.Value.Split("  ", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))));
        }

        Assert.True(changed.Count == 0, string.Join('\n', changed));
        PromisedList.Named("columns").Check(columns);
    }

    [Fact]
    public async Task Tables_of_Kubernetes_resources_keep_the_order_of_their_columns()
    {
        using var probe = new RouteProbe(Cluster);
        var columns = new List<string>();

        foreach (string line in await probe.ResourcesAsync())
        {
            if (line.Split(' ') is not [var path, "list"]) continue;
            ApiAnswer table = await Cluster.Client.GetAsync(path, CancellationToken.None, KubernetesClient.Table);
            columns.AddRange(Positions(path, (table.Body?["columnDefinitions"]?.AsArray() ?? []).Select(column => $"{column!["name"]}")));
        }

        PromisedList.Named("resource-columns").Check(columns);
    }

    private static IEnumerable<string> Positions(string table, IEnumerable<string> names) =>
        names.Select((name, at) => $"{table}: {at + 1:D2} {name}");

    /// <summary>Writes the files and objects of the session, and returns the revision after that.</summary>
    private async Task<string> PrepareAsync()
    {
        Task WriteAsync(string name, string text) => File.WriteAllTextAsync(Path.Combine(Cluster.Folder, name), text);
        await WriteAsync("objects.yaml", Objects);
        await WriteAsync("plan.yaml", Objects.Replace("writer", "planned", StringComparison.Ordinal));
        await WriteAsync("password", "only-a-test");
        (await RunAsync(["apply", "-f", "objects.yaml"])).Must();
        JsonNode? pod = null;
        await Poll.UntilAsync(async () =>
        {
            pod = (await Cluster.Client.GetAsync("/api/v1/namespaces/default/pods/writer", CancellationToken.None)).Body;
            return $"{pod?["status"]?["phase"]}" == "Succeeded";
        }, "the writer has ended");
        return $"{pod!["metadata"]!["resourceVersion"]}";
    }

    private Task<ToolResult> RunAsync(IEnumerable<string> words) =>
        Tool.RunAsync(Tool.Hive, ["--profile", "client.json", .. words], folder: Cluster.Folder);

    [GeneratedRegex("^[A-Z][A-Z -]*  [A-Z -]+$", RegexOptions.Multiline)]
    private static partial Regex Header();
}
