using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;

namespace Hive.Commands.Health;

/// <summary>The answer of <c>/hive/v1/why</c>, as <c>hive status</c> and <c>hive doctor</c> show it.</summary>
internal sealed class ToldTroubles(ApiAnswer why)
{
    public const string Route = "/hive/v1/why";
    private const string Paths = "pod network";
    private const int Named = 3;

    private readonly JsonNode[] _all = [.. (why.Body?["diagnoses"] as JsonArray ?? []).OfType<JsonNode>()];

    /// <summary>The troubles of queens, nodes and the cluster itself.</summary>
    /// <param name="knowsStore">The caller has judged store and backups by the queens' etcd ports, so they are left out.</param>
    public IEnumerable<Finding> OfMachines(bool knowsStore) =>
        from one in _all
        let name = $"{one["object"]?["name"]}"
        let kind = $"{one["object"]?["kind"]}".ToLowerInvariant()
        where IsOfMachine(one) && !(knowsStore && ($"{one["rule"]}" == "store-full" || (kind, name) == ("cluster", "backups")))
        let check = IsOfPath(one) ? Paths : kind == "cluster" ? name : kind
        select new Finding(check, IsWarning(one) ? Verdict.Warning : Verdict.Bad,
            TerminalText.Line($"{(kind == "receiver" ? $"{name}: " : "")}{one["cause"]}"), TerminalText.Line($"{one["remedy"]}"));

    /// <summary>The good news of the paths between nodes. A broken one is among the troubles of machines.</summary>
    public Finding[] OfWorkingPaths() => why.Ok && !_all.Any(one => IsOfNode(one) && (IsOfPath(one) || !IsWarning(one)))
        ? [new(Paths, Verdict.Ok, "no node reports a broken path to another one")]
        : [];

    /// <summary>One finding for all that touches applications. They are no fault of the machine, so it is at most a warning.</summary>
    public Finding OfWorkloads()
    {
        static Finding Unknown(string reason) =>
            new("workloads", Verdict.Warning, TerminalText.Line($"unknown: {reason.TrimEnd('.')}"), "see `hive why`");
        if (!why.Ok) return Unknown(why.Message);
        JsonNode[] found = [.. _all.Where(one => !IsOfMachine(one) || (IsOfNode(one) && !IsWarning(one)))];
        if (found.Length == 0)
        {
            bool isKnown = (string?)why.Body?["verdict"] != "unknown" && (bool?)why.Body?["cut"] != true;
            return isKnown ? new("workloads", Verdict.Ok, "no trouble found") : Unknown($"{why.Body?["note"]}");
        }
        IEnumerable<string> counts = found.CountBy(one => IsWarning(one) ? "warning" : "trouble")
            .Select(count => $"{count.Value} {count.Key}{(count.Value == 1 ? "" : "s")}");
        string[] names = [.. found.Select(one => $"{one["object"]?["namespace"]}/{one["object"]?["name"]}".TrimStart('/')).Distinct()];
        string text = $"{string.Join(", ", counts)} ({string.Join(", ", names.Take(Named))}{(names.Length > Named ? ", ..." : "")})";
        return new("workloads", Verdict.Warning, TerminalText.Line(text), "`hive why` names the causes");
    }

    private static bool IsOfPath(JsonNode one) => $"{one["id"]}".Split(':').Contains(DroneConditions.PodNetworkDegraded);

    private static bool IsWarning(JsonNode one) => $"{one["severity"]}" == "warning";

    private static bool IsOfNode(JsonNode one) => $"{one["object"]?["group"]}/{one["object"]?["resource"]}" == "/nodes";

    private static bool IsOfMachine(JsonNode one) =>
        $"{one["object"]?["group"]}" == "hive.io" || (IsOfNode(one) && $"{one["rule"]}" != "unschedulable");
}
