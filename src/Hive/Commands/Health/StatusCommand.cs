using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Features.Queens;
using Hive.Objects.Contracts;
using Hive.Terminal;

namespace Hive.Commands.Health;

/// <summary>
/// <c>hive status</c> shows every queen and every drone. <c>hive task submit</c> sends a text to a
/// drone, which prints it.
/// </summary>
internal static class StatusCommand
{
    /// <summary>
    /// After this time without an answer, a queen is shown as not answering. A queen on an overloaded
    /// machine can take several seconds. One that does not run refuses the connection at once.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    /// <summary>The time that the other queens have after a majority has answered.</summary>
    private static readonly TimeSpan Straggling = TimeSpan.FromSeconds(3);

    /// <summary>The queens may be well, and only refuse this client.</summary>
    private static string WhyUnknown(QueenRow[] queens) =>
        queens.Any(queen => queen.Status is not null) ? "without a majority" : "until a queen answers this client";

    public static Command Create()
    {
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("status", "Show queens and drones") { form };
        command.SetAction((parsed, cancellation) => CommandContext.RunOnStoreAsync(parsed, async context =>
        {
            OutputForm chosen = Output.ParseForm(parsed.GetValue(form) ?? "table");
            QueenRow[] known =
                await ElectionWait.AskAsync(() => QueensAsync(context.Settings, cancellation), TimeProvider.System, cancellation);
            (QueenRow[] queens, IReadOnlyList<EtcdMember> members) = await WithNewQueensAsync(context.Settings, known, cancellation);
            StoreReport? store = StoreReport.Of(queens);
            queens = StatusSummary.WithNamesAndLags(queens, members);
            QuorumVerdict verdict = StatusSummary.Judge(queens, members, store is { IsFull: true });
            if (!context.IsStoreOnly && queens.All(queen => queen.Status is null))
            {
                (queens, verdict) = await AsToldAsync(context, cancellation) ?? (queens, verdict);
            }
            bool isDown = verdict.Level == QuorumVerdict.Down;
            ApiAnswer? nodes = context.IsStoreOnly || isDown ? null : await context.Client.GetAsync("/api/v1/nodes", cancellation);
            JsonArray drones = Drones(nodes);
            bool healthy = verdict.Level is QuorumVerdict.Healthy or QuorumVerdict.Degraded && nodes is not { Ok: false, Code: not 403 };
            BackupReport backups = await BackupReport.ReadAsync(context.Settings, queens, cancellation);
            var all = new JsonObject
            {
                ["healthy"] = healthy,
                ["verdict"] = verdict.ToJson(),
                ["queens"] = new JsonArray([.. queens.Select(queen => queen.ToJson())]),
                ["drones"] = drones,
                ["backups"] = backups.ToJson(),
            };
            if (!Output.TryWrite(chosen, all))
            {
                Console.WriteLine(verdict.Text);
                Console.WriteLine();
                PrintQueens(queens, isDown);
                if (StatusSummary.Advise(verdict, queens) is { } advice) Console.WriteLine(advice);
                if (store?.Judge() is { Advice.Length: > 0 } low) Console.WriteLine($"Warning: {low.Found}; {low.Advice}");
                Console.WriteLine();
                if (context.IsStoreOnly) Console.WriteLine("This cluster is only a store.");
                else if (nodes is not { } listed) Console.WriteLine($"The state of drones and workloads is unknown {WhyUnknown(queens)}.");
                else if (listed.Code == 403) Console.WriteLine("You may not see the drones.");
                else if (!listed.Ok) Console.WriteLine($"Cannot list the drones: {listed.Message}");
                else if (drones.Count == 0) Console.WriteLine("No drones have joined.");
                else
                {
                    Output.Columns(Console.Out, ["DRONE", "READY", "RUNTIME", "ADDRESS", "VERSION"],
                        [.. drones.Select(d => Row(d, "name", "ready", "runtime", "address", "version"))]);
                }
                if (nodes is { Ok: true } or { Code: 403 }) await PrintWorkloadsAsync(context.Client, store is not null, cancellation);
                Print([.. backups.Findings(context.IsStoreOnly)]);
            }
            return healthy ? 0 : CommandContext.Failed;
        }));
        return command;
    }

    /// <summary>
    /// Asks a queen's Kubernetes API, because only administrators may use the etcd ports, and a
    /// kubeconfig does not name them. Null if no queen tells.
    /// </summary>
    private static async Task<(QueenRow[], QuorumVerdict)?> AsToldAsync(CommandContext context, CancellationToken cancellation)
    {
        ApiAnswer told = await context.Client.GetAsync("/hive/v1/verdict", cancellation);
        var answer = QueensAnswer.Read(told.Body);
        if (!told.Ok || answer.Verdict is null)
        {
            if (context.Settings.Etcd.Count > 0) return null;
            await Console.Error.WriteLineAsync($"hive: {context.ProfileFile} does not name the queens' etcd ports; use --profile FILE");
            return ([], new QuorumVerdict(QuorumVerdict.Down, $"The state of the queens is unknown: {told.Message}"));
        }
        return ([.. (answer.Queens ?? []).Select(QueenRow.Of)], answer.Verdict);
    }

    private static void PrintQueens(QueenRow[] queens, bool isDown)
    {
        if (queens.Length == 0)
        {
            Console.WriteLine(isDown ? "An administrator's `hive status` names the queens." : "You may not see the single queens.");
            return;
        }
        Output.Columns(Console.Out, ["QUEEN", "ADDRESS", "STATE", "LAG", "TERM", "APPLIED", "REVISION", "SIZE", "STATE DIGEST", "VERSION"],
            [.. queens.Select(Cells)]);
        foreach (QueenRow queen in queens)
        {
            foreach (string problem in queen.Problems) Console.WriteLine($"{queen.Name} {queen.Address}: {problem}".TrimStart());
            if (queen.Report.SlowWriteMilliseconds is not (> 0 and var wait)) continue;
            Console.WriteLine(new Diagnoses.SlowDiskFacts(queen.Name ?? queen.Address, wait).Judge().Found);
        }
    }

    private static string[] Cells(QueenRow queen)
    {
        string[] figures = queen.Status is { } status
            ? [status.Term, status.Applied, status.Revision, StatusSummary.Size(status.Size), status.Digest, status.Version]
            : ["", "", "", "", "", ""];
        return [queen.Name ?? "", queen.Address, queen.State, $"{queen.Lag}", .. figures];
    }

    private static async Task PrintWorkloadsAsync(KubernetesClient client, bool knowsStore, CancellationToken cancellation)
    {
        ApiAnswer[] answers = await Task.WhenAll(
            client.GetAsync(ToldTroubles.Route, cancellation), client.GetAsync("/hive/v1/timeline?limit=1", cancellation));
        Console.WriteLine();
        var troubles = new ToldTroubles(answers[0]);
        Finding workloads = troubles.OfWorkloads();
        Console.WriteLine($"workloads: {workloads.Found}{(workloads.Advice.Length > 0 ? "; " : "")}{workloads.Advice}");
        Console.WriteLine(StatusSummary.History(answers[1], TimeProvider.System.GetUtcNow()));
        Print([.. troubles.OfMachines(knowsStore)]);
    }

    private static void Print(Finding[] findings)
    {
        if (findings.Length > 0) Console.WriteLine();
        foreach (Finding finding in findings)
        {
            Console.WriteLine(finding.Verdict == Verdict.Ok
                ? $"{finding.Check}: {finding.Found}"
                : $"Warning: {finding.Check}: {finding.Found}; {finding.Advice}");
        }
    }

    public static Command CreateTask()
    {
        var text = new Argument<string>("text") { Description = "The text to print" };
        var submit = new Command("submit", "Send a text to a drone, which prints it") { text };
        submit.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            var body = new JsonObject { ["text"] = parsed.GetValue(text) };
            ApiAnswer answer = await context.Client.SendAsync(HttpMethod.Post, "/submit_task", body, KubernetesClient.Json,
                KubernetesClient.Json, cancellation);
            var told = SubmitAnswer.Read(answer.Body);
            if (!answer.Ok)
            {
                await Console.Error.WriteLineAsync($"hive: the task was not executed: {told.Reason ?? answer.Message}");
                return CommandContext.Failed;
            }
            Console.WriteLine($"{told.Result}: printed by {told.Drone} (task {told.Task})");
            return 0;
        }));
        return new Command("task", "Send small tasks to drones") { submit };
    }

    /// <summary>Asks the queens of the client profile separately and in parallel.</summary>
    public static async Task<QueenRow[]> QueensAsync(ClientProfile profile, CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource();
        Task<QueenRow>[] asked = [.. profile.Etcd.Select(address => QueenAsync(profile, address, late.Token, cancellation))];
        int answers = 0;
        await foreach (Task<QueenRow> one in Task.WhenEach(asked))
        {
            if ((await one).Status is null) continue;
            answers++;
            if (answers == (asked.Length / 2) + 1) late.CancelAfter(Straggling);
        }
        return await Task.WhenAll(asked);
    }

    /// <summary>Adds the queens that joined after the client profile was written.</summary>
    public static async Task<(QueenRow[] Queens, IReadOnlyList<EtcdMember> Members)> WithNewQueensAsync(
        ClientProfile profile, QueenRow[] known, CancellationToken cancellation)
    {
        QueenRow? serving = known.Where(queen => queen.Status is not null && queen.State != "rebuilding")
            .MaxBy(queen => queen.Applied ?? 0);
        if (serving is null) return (known, []);
        using var client = new EtcdClient(new QueenPool([new Uri(serving.Address)], profile.LoadCredentials(), timeout: TimeSpan.Zero));
        EtcdMembersAnswer answer = await client.KnownMembersAsync(cancellation);
        string[] added =
        [
            .. answer.Members.Where(member => !known.Any(queen => queen.HasId(member.Id)))
                .Select(member => member.ClientUrls.FirstOrDefault() ?? "")
                .Where(address => address.Length > 0 && !profile.Etcd.Contains(address)),
        ];
        QueenRow[] others = await QueensAsync(profile with { Etcd = added }, cancellation);
        return ([.. known, .. others], answer.Members);
    }

    /// <summary>The status of one queen. Its state is <c>not answering</c> if there is no answer.</summary>
    private static async Task<QueenRow> QueenAsync(
        ClientProfile profile, string address, CancellationToken late, CancellationToken cancellation)
    {
        using var client = new EtcdClient(new QueenPool([new Uri(address)], profile.LoadCredentials(), timeout: TimeSpan.Zero));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(late, cancellation);
        limit.CancelAfter(Timeout);
        try
        {
            (JsonObject? status, string? error) = await client.StatusAsync(limit.Token);
            if (status is null || error is not null) return QueenRow.NotAnswering(address, error ?? "the answer is empty");
            string self = $"{status["header"]?["member_id"]}", leader = $"{status["leader"]}";
            MemberReport report = await client.ReportAsync(limit.Token) ?? MemberReport.Empty;
            bool isLearner = (bool?)status["isLearner"] == true;
            string[] errors = [.. (status["errors"] as JsonArray ?? []).Select(e => $"{e}")];
            var told = new MemberStatus(
                self,
                Term: $"{status["raftTerm"] ?? status["raft_term"]}",
                Applied: $"{status["raftAppliedIndex"] ?? status["raft_applied_index"]}",
                Revision: $"{status["header"]?["revision"]}",
                Size: $"{status["dbSize"] ?? status["db_size"]}",
                Version: $"{await client.ReleaseAsync(limit.Token)}");
            string state = QueenSighting.StateOf(leader is not ("" or "0"), leader == self, isLearner, report);
            return new QueenRow(address, state, errors, told with { Report = report });
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return QueenRow.NotAnswering(address, "no answer in time: the machine cannot be reached, or it is overloaded");
        }
    }

    private static JsonArray Drones(ApiAnswer? nodes) =>
        new([.. (nodes?.Body?["items"] as JsonArray ?? []).Select(node => (JsonNode)new JsonObject
        {
            ["name"] = $"{node?["metadata"]?["name"]}",
            ["ready"] = (string?)(node?["status"]?["conditions"] as JsonArray)?.FirstOrDefault(
                c => (string?)c?["type"] == "Ready")?["status"] ?? "Unknown",
            ["runtime"] = $"{node?["status"]?["nodeInfo"]?["containerRuntimeVersion"]}",
            ["version"] = $"{HiveRelease.FromKubernetes((string?)node?["status"]?["nodeInfo"]?["kubeletVersion"])}",
            ["address"] = AddressOf($"{(node?["status"]?["addresses"] as JsonArray)?.FirstOrDefault()?["address"]}",
                $"{node?["status"]?["daemonEndpoints"]?["kubeletEndpoint"]?["Port"]}"),
        })]);

    private static string AddressOf(string host, string port) =>
        host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";

    private static string[] Row(JsonNode? value, params string[] fields) => [.. fields.Select(f => $"{value?[f]}")];
}
