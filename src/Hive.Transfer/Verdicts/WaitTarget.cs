using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Transfer.Verdicts;

/// <summary>An object that a command waits for.</summary>
internal sealed record WaitTarget(string ApiVersion, string Kind, string Namespace, string Name)
{
    public static WaitTarget Of(HiveObject value) => new(value.ApiVersion, value.Kind, value.Namespace, value.Name);

    public static WaitTarget Of(JsonObject value) =>
        new($"{value["apiVersion"]}", $"{value["kind"]}", $"{value["metadata"]?["namespace"]}", $"{value["metadata"]?["name"]}");

    public override string ToString() => $"{Kind.ToLowerInvariant()}/{Name}";
}

internal enum RolloutStage
{
    /// <summary>It goes on by itself.</summary>
    Underway,

    /// <summary>Something stands in its way, which may still pass.</summary>
    Hindered,

    Failed,
    Done,
}

/// <summary>How far one object has come.</summary>
internal sealed record RolloutState(WaitTarget Target, RolloutStage Stage, string Text)
{
    /// <summary>The pods of the wanted version.</summary>
    public IReadOnlyList<Pod> Pods { get; init; } = [];
}
