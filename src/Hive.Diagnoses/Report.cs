using System.Text.Json.Nodes;

namespace Hive.Diagnoses;

/// <summary>The state of what was asked about.</summary>
public enum Health : byte
{
    Healthy,
    Troubled,
    Unknown,
}

/// <summary>The calls of an Ingress's failing routes on all nodes, since they began to fail.</summary>
public sealed record FailedCalls(ObjectName Ingress, long Failed, long Calls)
{
    public JsonObject ToJson() => new() { ["object"] = Ingress.ToJson(), ["failed"] = Failed, ["calls"] = Calls };
}

/// <summary>The answer to "why?".</summary>
/// <param name="Note">What the diagnoses do not tell, in whole sentences. May be empty.</param>
/// <param name="Unreadable">Resources that were skipped, because the caller may not read them.</param>
public sealed record Report(IReadOnlyList<Diagnosis> Diagnoses, Health Verdict, string Note, IReadOnlyList<string> Unreadable)
{
    /// <summary>Not everything was examined. The note says what was left out.</summary>
    public bool IsCut { get; init; }

    /// <summary>
    /// The namespaces whose troubles are not all listed. An empty name stands for the objects outside
    /// namespaces. Null if it is not known which these are.
    /// </summary>
    public IReadOnlySet<string>? Unexamined { get; init; }

    /// <summary>The namespaces with a workload that has neither a ready pod nor a failure yet.</summary>
    public IReadOnlyList<string> Undecided { get; init; } = [];

    public IReadOnlyList<FailedCalls> FailedCalls { get; init; } = [];

    /// <summary>The form in the answers of the API server.</summary>
    public JsonObject ToJson() => new()
    {
        ["diagnoses"] = new JsonArray([.. Diagnoses.Select(diagnosis => diagnosis.ToJson())]),
        ["failedCalls"] = new JsonArray([.. FailedCalls.Take(DiagnosisLimits.Troubles).Select(calls => calls.ToJson())]),
        ["verdict"] = Verdict.ToString().ToLowerInvariant(),
        ["note"] = Note,
        ["cut"] = IsCut,
        ["unreadable"] = Words.Json(Unreadable),
    };
}
