using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Commands;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Troubles;

/// <summary>Makes all troubles side by side on one cluster, and checks what the command and the page say about them.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class TroubleTests(ITestOutputHelper output)
{
    private const string Backups = """
        {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: backups.example.com},
          spec: {group: example.com, scope: Namespaced, names: {plural: backups, kind: Backup}, versions: [{name: v1, served: true,
            storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}
        ---
        {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole,
          rules: [{apiGroups: [example.com], resources: [backups], verbs: ['*']}],
          metadata: {name: backups, labels: {rbac.authorization.k8s.io/aggregate-to-edit: 'true'}}}
        """;

    private const string Why = "/hive/v1/why";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    /// <summary>The pause between requests whose answers cover the whole cluster.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);
    private TestCluster _cluster = null!;
    private string _token = "";

    private string EditorConfig => Path.Combine(_cluster.Folder, "editor.kubeconfig");

    [Fact]
    public async Task Command_and_page_name_each_cause_and_each_undo_heals()
    {
        Needs.Program("busybox");
        await using var registry = MockServer.Tcp((connection, closing) => MockHttp.AnswerAsync(connection, "404 Not Found", "", closing));
        await using TestCluster cluster = _cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
        Trouble[] troubles = TroubleCatalog.All($"{registry.Address}");
        Assert.True(troubles.Length >= 30);

        await SetUpAsync(troubles);
        await HealthyRolloutHasNoDiagnosisAsync();
        // The last ones have the longest grace periods.
        foreach (Trouble trouble in Enumerable.Reverse(troubles))
        {
            foreach (string[] step in trouble.Steps)
            {
                await (step[0][0] == '{' ? ApplyAsync(trouble.Namespace, step) : KubectlAsync(trouble.Namespace, step));
            }
        }
        JsonObject[] ofAdmin = await UntilAllAreNamedAsync(troubles, asEditor: false);
        JsonObject[] ofEditor = await UntilAllAreNamedAsync(troubles, asEditor: true);
        await CheckAnswersAboutObjectsAsync();
        await CheckConnectionsAsync();
        await CheckPageAsync(troubles);
        await UndoAllAsync(troubles, ofAdmin, ofEditor);
    }

    [Fact]
    public async Task Without_a_majority_the_command_says_that_first()
    {
        await using TestCluster cluster = _cluster = await TestCluster.StartAsync(queens: 3);
        await ApplyAsync("default", [TroubleCatalog.Service("api")]);
        await cluster.Client.UntilSaysAsync(Why, "matches no pod");
        Assert.Contains("matches no pod", await HiveAsync(false, "why"), StringComparison.Ordinal);
        await cluster.KillAsync("queen-1", "queen-2");
        Assert.Matches("(?s)^The queens have no majority.*default/service/api   has no endpoints", await HiveAsync(false, "why"));
        Assert.Equal("unknown", (string?)JsonNode.Parse(await HiveAsync(false, "why", "-o", "json"))!["verdict"]);
    }

    private async Task SetUpAsync(Trouble[] troubles)
    {
        await ApplyAsync("",
            [Backups, .. TroubleCatalog.Namespaces.Append("private").Select(name => TroubleCatalog.Object("v1", "Namespace", name))]);
        await KubectlAsync("shop", "create", "serviceaccount", "editor");
        foreach (string space in TroubleCatalog.Namespaces)
        {
            await KubectlAsync(space, "create", "rolebinding", "editor", "--clusterrole=edit", "--serviceaccount=shop:editor");
            string[] manifests = [.. troubles.Where(trouble => trouble.Namespace == space).SelectMany(trouble => trouble.Healthy)];
            if (manifests.Length > 0) await ApplyAsync(space, manifests);
        }
        await ApplyAsync("shop", [TroubleCatalog.App("calm"), TroubleCatalog.Service("calm"), TroubleCatalog.Ingress("calm", "calm"),
            TroubleCatalog.Job("done", "true")]);
        _token = (await KubectlAsync("shop", "create", "token", "editor")).Trim();
        await File.WriteAllTextAsync(EditorConfig, $$"""
            apiVersion: v1
            kind: Config
            current-context: shop
            clusters: [{name: shop, cluster: {server: "{{_cluster.Api("queen-1")}}", certificate-authority: {{_cluster.Pki}}/ca.crt} }]
            users: [{name: editor, user: {token: {{_token}} } }]
            contexts: [{name: shop, context: {cluster: shop, user: editor, namespace: shop} }]
            """);
        await UntilRolledOutAsync(_ => true);
    }

    private async Task HealthyRolloutHasNoDiagnosisAsync()
    {
        await ApplyAsync("shop", [TroubleCatalog.App("calm", $"{TroubleCatalog.Web}, readinessProbe: {{httpGet: {{port: http}}, "
            + "initialDelaySeconds: 2, periodSeconds: 1, timeoutSeconds: 10}", replicas: 3)]);
        Task rollout = KubectlAsync("shop", "rollout", "status", "deployment/calm");
        Assert.StartsWith("No trouble found.", await HiveAsync(false, "why"), StringComparison.Ordinal);
        await _cluster.Client.UntilAsync(Why, report =>
        {
            Assert.True(!DiagnosesOf(report).Any() && $"{report["verdict"]}" != "unknown", report.ToJsonString());
            return rollout.IsCompleted;
        }, "the rollout ends", Patience);
        await rollout;
        Assert.StartsWith("pod/client to service/db: no trouble found. Nothing stops it: db:80 leads to port 8080 of 1 ready pod",
            await HiveAsync(true, "why", "-n", "guarded", "pod/client", "--to", "service/db"), StringComparison.Ordinal);
        await ApplyAsync("private", [TroubleCatalog.Service("hidden")]);
    }

    private async Task<JsonObject[]> UntilAllAreNamedAsync(Trouble[] troubles, bool asEditor)
    {
        JsonObject report = await UntilReportIsRightAsync(troubles, asEditor);
        Assert.Equal("", Complaints(troubles, report, await PrintAsync(report), asEditor));
        Assert.True(JsonNode.DeepEquals(report, JsonNode.Parse(await PrintAsync(report, "-o", "json"))), "-o json changes the report");
        JsonObject[] all = [.. DiagnosesOf(report)];
        string text = await HiveAsync(asEditor, "why");
        output.WriteLine(text);
        Trouble[] steady = [.. troubles.Where(trouble => trouble.Subject.Contains("/ingress/", StringComparison.Ordinal))];
        Assert.All(steady, trouble => Assert.Null(Complaint(trouble, all, text, asEditor)));
        Assert.DoesNotContain("hunter2", text + TextOf(report), StringComparison.Ordinal);
        if (!asEditor)
        {
            Assert.Contains("private/service/hidden", text, StringComparison.Ordinal);
            return all;
        }
        Assert.DoesNotMatch("private|hidden|drone-[12]", text + TextOf(report));
        Assert.DoesNotContain(await DiagnosesAsync(asEditor), one => SubjectOf(one).StartsWith("private/", StringComparison.Ordinal));
        Assert.Matches("Skipped, because you may not read them: .*nodes", text);
        return all;
    }

    private async Task<JsonObject> UntilReportIsRightAsync(Trouble[] troubles, bool asEditor)
    {
        ClientProfile editor = _cluster.Profile with { CertificateFile = null, KeyFile = null, Token = _token };
        using KubernetesClient client = KubernetesClient.Connect(asEditor ? editor : _cluster.Profile);
        JsonObject report = [];
        string complaints = "";
        await Poll.UntilAsync(async () =>
        {
            if (complaints.Length > 0) await Task.Delay(Rest);
            report = (await client.UntilAsync(Why, _ => true, "it answers")).AsObject();
            complaints = Complaints(troubles, report, TextOf(report), asEditor);
            return complaints.Length == 0;
        }, () => complaints, 2 * Patience);
        return report;
    }

    /// <summary>Runs the command on a recorded report, because the details change while a container crashes and starts again.</summary>
    private async Task<string> PrintAsync(JsonObject report, params string[] options)
    {
        string body = report.ToJsonString(), profile = Path.Combine(_cluster.Folder, "recorded.json");
        await using var queen = MockServer.Tcp((connection, closing) => MockHttp.AnswerAsync(connection, "200 OK", body, closing));
        await File.WriteAllTextAsync(profile, new ClientProfile { Queens = [$"http://{queen.Address}"] }.ToJson());
        return (await Tool.RunAsync(Tool.Hive, ["--profile", profile, "why", .. options])).Must().Output;
    }

    private static string TextOf(JsonObject report) => string.Join('\n', DiagnosisText.Lines(Diagnoses.Report.Read(report), ""));

    /// <summary>Empty if the report and its text name exactly these troubles.</summary>
    private static string Complaints(Trouble[] troubles, JsonObject report, string text, bool asEditor)
    {
        JsonObject[] all = [.. DiagnosesOf(report)];
        string[] expected = [.. troubles.Select(trouble => trouble.Subject), "private/service/hidden"];
        string[] complaints = [.. troubles.Select(trouble => Complaint(trouble, all, text, asEditor)).OfType<string>(),
            .. all.Where(one => !expected.Contains(SubjectOf(one))).Select(one => $"not expected: {one.ToJsonString()}")];
        return string.Join("\n\n", complaints);
    }

    /// <summary>Null if the trouble has exactly one diagnosis, and that is right.</summary>
    private static string? Complaint(Trouble trouble, JsonObject[] all, string text, bool asEditor)
    {
        JsonObject[] own = [.. all.Where(one => SubjectOf(one) == trouble.Subject)];
        string title = trouble.Subject.Replace("/deployment/", "/", StringComparison.Ordinal).TrimStart('/');
        string printed = text.Split("\n\n").FirstOrDefault(part => part.StartsWith($"{title}   ", StringComparison.Ordinal)) ?? "";
        string? undoes = asEditor && trouble.IsUndoneByAdmin ? null : trouble.Undoes;
        bool isRight = own is [var one] && Regex.IsMatch($"{one["cause"]}", trouble.Cause)
            && Regex.IsMatch(printed, $"cause .*({trouble.Cause})")
            && (undoes is null ? one["undo"] is null : $"{one["undo"]?["command"]} ".Contains($" {undoes} ", StringComparison.Ordinal))
            && (asEditor || Regex.IsMatch(printed, trouble.Details, RegexOptions.Singleline));
        return isRight ? null
            : $"{trouble.Subject} has {own.Length} diagnoses; wanted /{trouble.Cause}/, /{trouble.Details}/, undo {undoes}:\n{printed}";
    }

    private async Task CheckAnswersAboutObjectsAsync()
    {
        string pod = (await KubectlAsync("shop", "get", "pods", "-l", "app=search", "-o", "name")).Trim();
        foreach (bool asEditor in new[] { false, true })
        {
            Assert.Contains("answers 404", await HiveAsync(asEditor, "why", "-n", "shop", "ingress", "front"), StringComparison.Ordinal);
            Assert.StartsWith("deploy/calm: no trouble found. 3 of 3 pods ready.",
                await HiveAsync(asEditor, "why", "-n", "shop", "deploy/calm"),
                StringComparison.Ordinal);
            string ofPod = await HiveAsync(asEditor, "why", "-n", "shop", pod);
            Assert.Contains("asks for the class fast", ofPod, StringComparison.Ordinal);
            Assert.DoesNotContain("takes the pod", ofPod, StringComparison.Ordinal);
        }
        JsonNode json = JsonNode.Parse(await HiveAsync(false, "why", "-n", "shop", pod, "-o", "json"))!;
        Assert.Equal((2, "troubled"), (json["nodes"]!.AsArray().Count, (string?)json["verdict"]));
        (await RunAsync(true, "why", "-n", "private", "service/hidden")).MustFail("cannot get resource");
        (await RunAsync(true, "why", "node/drone-1")).MustFail("cannot get resource");
        (await RunAsync(false, "why", "deployment/nothing")).MustFail("not found");
        (await RunAsync(false, "why", "deployment/calm", "--to", "service/calm")).MustFail("--to needs the pod that calls");
    }

    private async Task CheckConnectionsAsync()
    {
        (string To, string Told)[] questions =
        [
            ("service/db", @"NetworkPolicy db does not admit pod client \(app=client\) on port 8080\n +db admits pods with app=clients"),
            ("service/calm", @"the name calm does not resolve.*\n +namespace shop has one; its name is calm.shop"),
            ("service/calm.shop:8080", "it has no port 8080; it has 80"),
            ("service/calm.shop:80", "Nothing stops it"),
        ];
        foreach ((string to, string told) in questions)
        {
            foreach (bool asEditor in new[] { false, true })
            {
                Assert.Matches(told, await HiveAsync(asEditor, "why", "-n", "guarded", "pod/client", "--to", to));
            }
        }
    }

    private async Task CheckPageAsync(Trouble[] troubles)
    {
        var causes = new JsonObject();
        foreach (var space in troubles.GroupBy(trouble => trouble.Namespace.Length > 0 ? trouble.Namespace : trouble.Name))
        {
            causes[space.Key] = new JsonArray([.. space.Select(trouble => JsonValue.Create(trouble.Cause))]);
        }
        var environment = new Dictionary<string, string> { ["NODE_PATH"] = Path.Combine(Tool.Installed, "node_modules") };
        string script = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Clients", "troubles.js");
        (await Tool.RunAsync("node", [script, (await HiveAsync(false, "ui")).Trim(), _token], environment, causes.ToJsonString())).Must();
    }

    private async Task UndoAllAsync(Trouble[] troubles, JsonObject[] ofAdmin, JsonObject[] ofEditor)
    {
        Trouble[] undone = [.. troubles.Where(trouble => trouble.Undoes is not null)];
        await Parallel.ForEachAsync(undone, new ParallelOptions { MaxDegreeOfParallelism = 2 }, async (trouble, _) =>
        {
            // A user with edit may read the namespace, but may not change it.
            bool asEditor = !trouble.IsUndoneByAdmin && trouble.Undoes != "namespace/strict";
            string command = $"{(asEditor ? ofEditor : ofAdmin).Single(one => SubjectOf(one) == trouble.Subject)["undo"]!["command"]}";
            // A rollback asks before it writes, and here is no terminal.
            string[] words = command.Split(' ')[1..];
            await HiveAsync(asEditor, words[0] == "rollback" ? [.. words, "--yes"] : words);
        });
        // A container reads a repaired ConfigMap at its next restart, which may be minutes away. A new pod starts at once.
        await KubectlAsync("shop", "delete", "pods", "-l", "app=configured", "--wait=false");
        await UntilRolledOutAsync(name => name != "search");
        bool IsUndone(JsonObject diagnosis) => undone.Any(trouble => trouble.Subject == SubjectOf(diagnosis));
        await _cluster.Client.UntilAsync(Why, report => !DiagnosesOf(report).Any(IsUndone), "all undone troubles heal", Patience, Rest);
        Assert.DoesNotContain(await DiagnosesAsync(false), IsUndone);
        Assert.Contains("Nothing stops it", await HiveAsync(true, "why", "-n", "guarded", "pod/client", "--to", "service/db"),
            StringComparison.Ordinal);
    }

    /// <summary>Judges by the Deployments' own status, so that the diagnoses do not vouch for themselves.</summary>
    private async Task UntilRolledOutAsync(Func<string, bool> counts)
    {
        string[] open = [];
        await Poll.UntilAsync(async () =>
        {
            if (open.Length > 0) await Task.Delay(Rest);
            JsonNode all = await _cluster.Client.UntilAsync("/apis/apps/v1/deployments", _ => true, "they are listed");
            open = [.. all.Items().Where(one => counts($"{one["metadata"]!["name"]}") && !IsRolledOut(one))
                .Select(one => $"{one["metadata"]!["name"]} is not rolled out: {one["status"]!.ToJsonString()}")];
            return open.Length == 0;
        }, () => string.Join('\n', open), Patience);
    }

    private static bool IsRolledOut(JsonNode deployment) =>
        $"{deployment["status"]!["observedGeneration"]}" == $"{deployment["metadata"]!["generation"]}"
        && ((string[])["replicas", "updatedReplicas", "availableReplicas"]).All(
            field => $"{deployment["status"]![field]}" == $"{deployment["spec"]!["replicas"]}");

    private static IEnumerable<JsonObject> DiagnosesOf(JsonNode report) => report["diagnoses"]!.AsArray().OfType<JsonObject>();

    private static string SubjectOf(JsonObject diagnosis) =>
        $"{diagnosis["object"]!["namespace"]}/{$"{diagnosis["object"]!["kind"]}".ToLowerInvariant()}/{diagnosis["object"]!["name"]}";

    private async Task<JsonObject[]> DiagnosesAsync(bool asEditor) =>
        [.. DiagnosesOf(JsonNode.Parse(await HiveAsync(asEditor, "why", "-o", "json"))!)];

    private async Task<string> HiveAsync(bool asEditor, params string[] words) => (await RunAsync(asEditor, words)).Must().Output;

    private Task<ToolResult> RunAsync(bool asEditor, params string[] words) => asEditor
        ? Tool.RunAsync(Tool.Hive, words, new Dictionary<string, string> { ["KUBECONFIG"] = EditorConfig, ["HOME"] = _cluster.Folder })
        : _cluster.HiveAsync(words);

    private async Task<string> KubectlAsync(string space, params string[] words) =>
        (await _cluster.KubectlAsync([.. space.Length > 0 ? ["-n", space] : Array.Empty<string>(), .. words])).Must().Output;

    private async Task<string> ApplyAsync(string space, string[] manifests) => (await _cluster.KubectlOfAsync("kubectl",
        string.Concat(manifests.Select(one => $"---\n{one}\n")), "apply", "-n", space.Length > 0 ? space : "default", "-f", "-"))
            .Must().Output;
}
