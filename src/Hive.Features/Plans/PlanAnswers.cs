using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Hive.Control.Rehearsals;
using Hive.Control.Scheduling;
using Hive.Diagnoses;
using Hive.Primitives;

namespace Hive.Features.Plans;

/// <summary>The answer of <c>POST /branches</c>.</summary>
/// <param name="Transaction">False if none was asked for, or if the server's release has none.</param>
public sealed record BranchAnswer(
    string Name, string Path, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Transaction)
{
    public static BranchAnswer Read(JsonNode? answer) => LenientJson.Read(answer, PlanJson.Default.BranchAnswer);

    public JsonObject ToJson() => JsonSerializer.SerializeToNode(this, PlanJson.Default.BranchAnswer)!.AsObject();
}

/// <summary>The effect of the changes on a branch.</summary>
/// <param name="Settled">False if the cluster would still be changing at the end of the rehearsal.</param>
/// <param name="Stopped">Why the plan is incomplete. Otherwise empty.</param>
/// <param name="Readers">One line for each workload that would get new values.</param>
/// <param name="Note">What was not examined outside the change. Null if everything was.</param>
public sealed record PlanAnswer(
    bool? Settled, string Stopped, IReadOnlyList<PodForecast> Pods, IReadOnlyList<RefusalForecast> Refused,
    IReadOnlyList<Diagnosis> Diagnoses, IReadOnlyList<string> Readers, string? Note)
{
    public static PlanAnswer Read(JsonNode? answer) => LenientJson.Read(answer, PlanJson.Default.PlanAnswer);

    public PodForecast[] PodsWith(PodFate fate) => [.. Pods.Where(pod => pod.Fate == fate)];
}

/// <summary>The answer of <c>/why/NAMESPACE/POD</c>: the scheduler's verdict about each node.</summary>
/// <param name="Node">Empty while the pod waits.</param>
/// <param name="NamedItsNode">The pod was created with its node, so the scheduler has not chosen it.</param>
/// <param name="IsThen">False if the state at the time of the placement is no longer kept.</param>
/// <param name="Best">Empty if no node fits.</param>
/// <param name="Stops">Why the control plane is stopping the pod. Otherwise empty.</param>
/// <param name="Waits">Why the pod is not scheduled. Otherwise empty.</param>
public sealed record PlacementAnswer(
    string Pod, string Node, bool NamedItsNode, bool IsThen, long Revision, string Best, string Stops, string Waits,
    PreemptedRoom? Room, IReadOnlyList<NodeVerdict> Nodes)
{
    public static PlacementAnswer Read(JsonNode? answer) => LenientJson.Read(answer, PlanJson.Default.PlacementAnswer);

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, PlanJson.Default.PlacementAnswer);
}

/// <summary>The node on which a pod starts after pods of lower priority have ended.</summary>
/// <param name="Ending">As in <c>namespace/name</c>.</param>
public sealed record PreemptedRoom(string Node, IReadOnlyList<string> Ending);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(BranchAnswer))]
[JsonSerializable(typeof(PlanAnswer))]
[JsonSerializable(typeof(PlacementAnswer))]
internal sealed partial class PlanJson : JsonSerializerContext;
