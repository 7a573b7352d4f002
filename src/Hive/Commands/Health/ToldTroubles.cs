using Hive.Client.Kubernetes;
using Hive.Diagnoses;
using Hive.Objects;

namespace Hive.Commands.Health;

/// <summary>The answer of <c>/hive/v1/why</c>, as <c>hive status</c> and <c>hive doctor</c> show it.</summary>
internal sealed class ToldTroubles(ApiAnswer why)
{
    public const string Route = "/hive/v1/why";
    private const string Paths = "pod network";
    private const int Named = 3;

    private readonly Report _report = Report.Read(why.Body);

    /// <summary>The troubles of queens, nodes and the cluster itself.</summary>
    /// <param name="knowsStore">The caller has judged store and backups by the queens' etcd ports, so they are left out.</param>
    public IEnumerable<Finding> OfMachines(bool knowsStore) =>
        from one in _report.Diagnoses
        let name = one.Subject.Name
        let kind = one.Subject.Kind.ToLowerInvariant()
        where IsOfMachine(one) && !(knowsStore && (one.Rule == "store-full" || (kind, name) == ("cluster", "backups")))
        let check = IsOfPath(one) ? Paths : kind == "cluster" ? name : kind
        select new Finding(check, IsWarning(one) ? Verdict.Warning : Verdict.Bad,
            TerminalText.Line($"{(kind == "receiver" ? $"{name}: " : "")}{one.Cause}"), TerminalText.Line(one.Remedy));

    /// <summary>The good news of the paths between nodes. A broken one is among the troubles of machines.</summary>
    public Finding[] OfWorkingPaths() => why.Ok && !_report.Diagnoses.Where(IsOfNode).Any(one => IsOfPath(one) || !IsWarning(one))
        ? [new(Paths, Verdict.Ok, "no node reports a broken path to another one")]
        : [];

    /// <summary>One finding for all that touches applications. They are no fault of the machine, so it is at most a warning.</summary>
    public Finding OfWorkloads()
    {
        static Finding Unknown(string reason) =>
            new("workloads", Verdict.Warning, TerminalText.Line($"unknown: {reason.TrimEnd('.')}"), "see `hive why`");
        if (!why.Ok) return Unknown(why.Message);
        Diagnosis[] found = [.. _report.Diagnoses.Where(one => !IsOfMachine(one) || (IsOfNode(one) && !IsWarning(one)))];
        if (found.Length == 0)
        {
            bool isKnown = _report.Verdict != Diagnoses.Health.Unknown && !_report.IsCut;
            return isKnown ? new("workloads", Verdict.Ok, "no trouble found") : Unknown(_report.Note);
        }
        IEnumerable<string> counts = found.CountBy(one => IsWarning(one) ? "warning" : "trouble")
            .Select(count => $"{count.Value} {count.Key}{(count.Value == 1 ? "" : "s")}");
        string[] names = [.. found.Select(one => $"{one.Subject.Namespace}/{one.Subject.Name}".TrimStart('/')).Distinct()];
        string text = $"{string.Join(", ", counts)} ({string.Join(", ", names.Take(Named))}{(names.Length > Named ? ", ..." : "")})";
        return new("workloads", Verdict.Warning, TerminalText.Line(text), "`hive why` names the causes");
    }

    private static bool IsOfPath(Diagnosis one) => one.Id.Split(':').Contains(DroneConditions.PodNetworkDegraded);

    private static bool IsWarning(Diagnosis one) => one.Severity == Severity.Warning;

    private static bool IsOfNode(Diagnosis one) => one.Subject is { Group: "", Resource: "nodes" };

    private static bool IsOfMachine(Diagnosis one) => one.Subject.Group == "hive.io" || (IsOfNode(one) && one.Rule != "unschedulable");
}
