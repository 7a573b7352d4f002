using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.EndToEnd.Shop;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Returns;

/// <summary>Follows Hive's advice until the shop serves again, and then compares what is lost with what Hive has said and kept.</summary>
internal sealed partial class Judge(Stage stage, Action<string> say)
{
    /// <summary>A standby that is not late has all orders that are older.</summary>
    public static readonly TimeSpan LongestLag = TimeSpan.FromSeconds(Standby.StandbyLimits.LateAfterSeconds);

    /// <summary>A queen that sets its history aside ends once, and its service starts it again.</summary>
    private const int MostRestarts = 1;

    private readonly HashSet<int> _lostOrders = [];
    private readonly List<JsonNode> _earlierTroubles = [];

    private Desk Desk => stage.Desk;

    public async Task CheckAsync(Incident incident)
    {
        (Machine primary, Machine standby) = (stage.Shop.Primary, stage.Shop.Standby);
        await Desk.UntilAsync(() => QueenCheck.FindProblemAsync(stage, incident));
        await QueenCheck.CheckVerdictAsync(stage, isDue: false);
        await QueenCheck.UntilOneHistoryAsync(stage);
        await FollowAdviceAsync();

        // Each drone must also follow a change that is made now.
        await stage.WorkAsync(stage.Rack.Machines);
        await Desk.UntilAsync(async () => await FindShopProblemAsync() ?? await QueenCheck.FindProblemAsync(stage, incident));
        await QueenCheck.CheckVerdictAsync(stage, isDue: true);
        await Desk.UntilAsync(FindEmptyOfferAsync);

        JsonNode[] troubles = await ListTroublesAsync();
        foreach (JsonNode trouble in troubles) say($"trouble {trouble["rule"]}: {TextOf(trouble)}");
        JsonNode[] news = [.. troubles.Where(trouble => !_earlierTroubles.Any(earlier => TextOf(earlier) == TextOf(trouble)))];
        _earlierTroubles.AddRange(news);
        await CheckNotesAsync(incident, troubles);
        await CheckOrdersAsync(incident, news, primary, standby);
        Assert.Equal("ok", await InWorkerAsync("shop check"));
        CheckRestarts(incident);
        Fates.FateTable.MustCover(stage.Rack.Machines);
    }

    private static string TextOf(JsonNode trouble) => $"{trouble["cause"]}. {trouble["remedy"]}";

    private static bool HasWitness(Incident incident) => incident.Restored.Count < Rack.Size;

    private static DateTime WallTimeOf(TimeSpan time) => DateTime.UtcNow - (Period.Now - time);

    private async Task<JsonNode[]> ListTroublesAsync()
    {
        JsonNode? report = null;
        await Desk.UntilAsync(async () => (report = await Desk.GetAsync("/hive/v1/why")) is null ? "`why` does not answer" : null);
        return [.. report!["diagnoses"]!.AsArray().OfType<JsonNode>()];
    }

    /// <summary>The owner waits for all nodes, and then accepts each failover that a trouble offers, until the shop serves.</summary>
    private async Task FollowAdviceAsync()
    {
        List<string> followed = [];
        while (true)
        {
            JsonNode? offer = null;
            await Desk.UntilAsync(async () =>
            {
                if (await stage.Rack.View.NodesProblemAsync() is { } absent) return absent;
                offer = (await ListTroublesAsync()).FirstOrDefault(trouble => OfferOf(trouble) is { } words && !followed.Contains(words));
                return offer is null ? await FindShopProblemAsync() : null;
            });
            if (offer is null) return;

            say($"advice: {TextOf(offer)}");
            followed.Add(OfferOf(offer)!);
            say((await Desk.TypeAsync($"{followed[^1]} --yes")).All);
        }
    }

    private static string? OfferOf(JsonNode trouble) =>
        FailoverOffer().Match($"{trouble["remedy"]}") is { Success: true } offer ? offer.Groups[1].Value : null;

    private async Task<string?> FindShopProblemAsync()
    {
        if (await RunningPods.FindProblemAsync(stage.Rack.View, Desk.Machine, stage.Rack.Machines) is { } problem) return problem;
        if ((await stage.Shop.Visitor.NextAsync(3)).FirstOrDefault(visit => !visit.Ok) is { } failed) return failed.Text;
        JsonNode? pods = await Desk.GetAsync(Stage.Pods);
        bool hasWorker = pods is not null && pods.Items().Select(PodState.Of).Any(IsReadyWorker);
        return hasWorker ? null : "the worker is not ready";
    }

    private static bool IsReadyWorker(PodState pod) => pod.IsReady && pod.Name.StartsWith("worker-", StringComparison.Ordinal);

    /// <summary>Only a restored majority may lose notes. The queen that was not restored must then keep them.</summary>
    private async Task CheckNotesAsync(Incident incident, JsonNode[] troubles)
    {
        JsonNode present = (await Desk.GetAsync(Stage.Notes))!;
        string[] lost = [.. stage.WrittenNotes.Except(present.Items().Select(note => $"{note["metadata"]!["name"]}"))];
        stage.WrittenNotes.ExceptWith(lost);
        say($"{lost.Length} notes are lost");
        foreach (Machine machine in incident.GivenUp)
        {
            string first = stage.WrittenNotes.Min(StringComparer.Ordinal)!;
            Assert.True(await QueenCheck.HasNoteAsync(FolderOfQueen(machine), first), $"queen-{machine.Number} has not kept its data");
        }
        if (lost.Length == 0 || !HasWitness(incident)) return;

        Assert.True(incident.Restored.Count > Rack.Size / 2, $"a current majority has lost notes: {string.Join(", ", lost)}");
        Assert.Contains(troubles, trouble => TextOf(trouble).Contains("diverged/", StringComparison.Ordinal));
        string kept = Path.Combine(FolderOfQueen(stage.Queens.Except(incident.Restored).Single()), "diverged");
        foreach (string note in lost) Assert.True(await QueenCheck.HasNoteAsync(kept, note), $"{kept} lacks the lost {note}");
    }

    private static string FolderOfQueen(Machine machine) => Path.Combine(machine.Disk, $"queen-{machine.Number}");

    private async Task CheckOrdersAsync(Incident incident, JsonNode[] troubles, Machine primary, Machine standby)
    {
        int[] missing = [.. (await stage.Shop.Visitor.LostOrdersAsync()).Except(_lostOrders)];
        _lostOrders.UnionWith(missing);
        Visit[] lost = [.. stage.Shop.Visitor.Since(TimeSpan.Zero).Where(visit => missing.Contains(visit.Order))];
        say(lost.Length == 0 ? "no order is lost" : $"{lost.Length} orders of {(lost[^1].At - lost[0].At).TotalSeconds:0.0} s are lost");
        if (lost.Length == 0) return;

        // An order may have waited before the database wrote it. It was written before the next one began.
        TimeSpan firstWritten = stage.Shop.Visitor.Since(lost[0].At).Skip(1).First().At;
        Assert.True(firstWritten >= incident.OrdersAtRiskFrom, $"order {lost[0].Order} was at no risk, and is lost");
        if (!HasWitness(incident)) return;

        JsonNode? told = troubles.FirstOrDefault(trouble => NamesLossSince(trouble, WallTimeOf(firstWritten)));
        Assert.True(told is not null, $"no trouble says that the orders since {WallTimeOf(firstWritten):T} are lost");
        bool WasOnStandby(Visit visit) => !incident.Restored.Contains(standby) && visit.At < incident.At - LongestLag;
        Visit[] copied = [.. lost.Where(visit => !incident.Restored.Contains(primary) || WasOnStandby(visit))];
        if (copied.Length > 0) await CheckKeptAsync(told, copied);
    }

    private static bool NamesLossSince(JsonNode trouble, DateTime first)
    {
        string cause = $"{trouble["cause"]}";
        IEnumerable<DateTime> moments = Moment().Matches(cause).Select(time => DateTime.Parse(time.Value, CultureInfo.InvariantCulture));
        return cause.Contains(Failovers.StandbyShop.Orders, StringComparison.Ordinal) && moments.Any(moment => moment <= first);
    }

    /// <summary>Gives the kept files a claim with the command that the trouble names, and starts PostgreSQL on them.</summary>
    private async Task CheckKeptAsync(JsonNode trouble, Visit[] orders)
    {
        Match advice = RestoreAdvice().Match($"{trouble["remedy"]}");
        Assert.True(advice.Success, $"a machine still had {orders.Length} lost orders, and no way to them is named: {TextOf(trouble)}");
        await Desk.UntilAsync(() => FindAbsentFolderAsync(advice.Groups[2].Value));
        (await Desk.TypeAsync($"{advice.Groups[1].Value} --as kept")).Must();

        const string Script = "cd /data/postgres; rm -f postmaster.pid; echo select number from orders | postgres --single -D . postgres";
        await Desk.CreateAsync(Stage.Pods, $$"""
            {"metadata": {"name": "reader"}, "spec": {"restartPolicy": "Never",
              "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "kept"} }],
              "containers": [{"name": "main", "image": "shop-db:1", "command": ["sh", "-ec", "{{Script}}"],
                "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]} }
            """);
        await Desk.UntilAsync(async () =>
        {
            JsonNode? status = (await Desk.GetAsync($"{Stage.Pods}/reader"))?["status"];
            return $"{status?["phase"]}" == "Succeeded" ? null : $"the reader has not read the kept files: {status}";
        });
        string rows = (await stage.Rack.View.AskAsync(Desk.Machine.Number, $"{Stage.Pods}/reader/log")).Text;
        Assert.All(orders, visit => Assert.Contains($"number = \"{visit.Order}\"", rows, StringComparison.Ordinal));
        await Desk.DeleteAsync($"{Stage.Pods}/reader");
        await Desk.DeleteAsync($"/api/v1/namespaces/{Owner.Namespace}/persistentvolumeclaims/kept");
    }

    /// <summary>All machines run, so each folder that a trouble offers must exist.</summary>
    private async Task<string?> FindEmptyOfferAsync()
    {
        IEnumerable<Match> offers = (await ListTroublesAsync()).Select(trouble => RestoreAdvice().Match($"{trouble["remedy"]}"));
        foreach (Match offer in offers.Where(offer => offer.Success))
        {
            if (await FindAbsentFolderAsync(offer.Groups[2].Value) is { } problem) return problem;
        }
        return null;
    }

    private async Task<string?> FindAbsentFolderAsync(string folder)
    {
        foreach (Machine machine in stage.Rack.Machines)
        {
            JsonNode? folders = await Desk.GetAsync($"/hive/v1/nodes/{machine.Node}/volumes");
            if ($"{folders}".Contains(folder, StringComparison.Ordinal)) return null;
        }
        return $"no node has the folder {folder}";
    }

    private async Task<string> InWorkerAsync(string command) =>
        (await Desk.TypeAsync($"exec -n {Owner.Namespace} deployment/worker -- {command}")).Must().Output.Trim();

    private void CheckRestarts(Incident incident)
    {
        foreach (Machine machine in stage.Rack.Machines.Union(stage.Queens))
        {
            string[] restarts = stage.Units.TakeRestarts(machine);
            int allowed = incident.Restored.Count > 0 ? MostRestarts : 0;
            bool isOrderly = restarts.Length <= allowed && restarts.All(unit => unit == Units.QueenOf(machine));
            Assert.True(isOrderly, $"systemd of machine {machine.Number} has restarted {string.Join(", ", restarts)}");
        }
    }

    [GeneratedRegex(@"hive (volume failover [\w-]+ -n [\w-]+ --to [\w-]+)")]
    private static partial Regex FailoverOffer();

    [GeneratedRegex(@"`hive (volume restore (\S+)[^`]*?) --as NAME")]
    private static partial Regex RestoreAdvice();

    [GeneratedRegex(@"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d")]
    private static partial Regex Moment();
}
