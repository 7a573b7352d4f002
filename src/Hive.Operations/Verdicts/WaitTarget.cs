using System.Text.Json.Nodes;

namespace Hive.Operations.Verdicts;

/// <summary>An object that a command waits for.</summary>
public sealed record WaitTarget(string ApiVersion, string Kind, string Namespace, string Name)
{
    /// <summary>The API versions and kinds that own pods.</summary>
    public static IReadOnlyList<(string ApiVersion, string Kind)> Workloads { get; } =
    [
        ("apps/v1", "Deployment"), ("apps/v1", "StatefulSet"), ("apps/v1", "DaemonSet"), ("apps/v1", "ReplicaSet"), ("batch/v1", "Job"),
    ];

    public static WaitTarget Of(HiveObject value) => new(value.ApiVersion, value.Kind, value.Namespace, value.Name);

    public static WaitTarget Of(JsonObject value) =>
        new($"{value["apiVersion"]}", $"{value["kind"]}", $"{value["metadata"]?["namespace"]}", $"{value["metadata"]?["name"]}");

    public bool CanBeJudged() =>
        Workloads.Contains((ApiVersion, Kind))
        || GatewayRollout.PluralOf(ApiVersion, Kind) is not null
        || (ApiVersion, Kind) is ("v1", "Pod" or "Service") or ("networking.k8s.io/v1", "Ingress");

    public override string ToString() => $"{Kind.ToLowerInvariant()}/{Name}";
}
