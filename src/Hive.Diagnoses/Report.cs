using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Hive.Diagnoses;

/// <summary>The state of what was asked about.</summary>
[JsonConverter(typeof(HealthConverter))]
public enum Health : byte
{
    Healthy,
    Troubled,
    Unknown,
}

/// <summary>The calls of an Ingress's failing routes on all nodes, since they began to fail.</summary>
public sealed record FailedCalls([property: JsonPropertyName("object")] ObjectName Ingress, long Failed, long Calls)
{
    public JsonObject ToJson() => new() { ["object"] = Ingress.ToJson(), ["failed"] = Failed, ["calls"] = Calls };
}

/// <summary>The answer to "why?".</summary>
/// <param name="Note">What the diagnoses do not tell, in whole sentences. May be empty.</param>
/// <param name="Unreadable">Resources that were skipped, because the caller may not read them.</param>
public sealed record Report(IReadOnlyList<Diagnosis> Diagnoses, Health Verdict, string Note, IReadOnlyList<string> Unreadable)
{
    /// <summary>Not everything was examined. The note says what was left out.</summary>
    [JsonPropertyName("cut")]
    public bool IsCut { get; init; }

    /// <summary>False if the report is the last known state of one member. Null if the answer does not say.</summary>
    [JsonPropertyName("majority")]
    public bool? HasMajority { get; init; }

    /// <summary>
    /// The namespaces whose troubles are not all listed. An empty name stands for the objects outside
    /// namespaces. Null if it is not known which these are.
    /// </summary>
    [JsonIgnore]
    public IReadOnlySet<string>? Unexamined { get; init; }

    /// <summary>The namespaces with a workload that has neither a ready pod nor a failure yet.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Undecided { get; init; } = [];

    public IReadOnlyList<FailedCalls> FailedCalls { get; init; } = [];

    /// <summary>Reads the answer of an API server of any release.</summary>
    public static Report Read(JsonNode? answer) => LenientJson.Read(answer, ReportJson.Default.Report);

    /// <summary>The form in the answers of the API server.</summary>
    public JsonObject ToJson() => new()
    {
        ["diagnoses"] = new JsonArray([.. Diagnoses.Select(diagnosis => diagnosis.ToJson())]),
        ["failedCalls"] = new JsonArray([.. FailedCalls.Take(DiagnosisLimits.Troubles).Select(calls => calls.ToJson())]),
        ["verdict"] = Verdict.ToString().ToLowerInvariant(),
        ["note"] = Note,
        ["cut"] = IsCut,
        ["unreadable"] = Words.Json(Unreadable),
        ["majority"] = HasMajority,
    };
}
