using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Hive.Primitives;

namespace Hive.Objects.Contracts;

/// <summary>The answer of <see cref="ClusterSettings.Route"/>.</summary>
/// <param name="Chosen">The settings that were given a value, by their names.</param>
public sealed record SettingsAnswer(IReadOnlyDictionary<string, string> Chosen, IReadOnlyList<string> Problems)
{
    public static SettingsAnswer Read(JsonNode? answer) => LenientJson.Read(answer, CommandAnswerJson.Default.SettingsAnswer);
}

/// <summary>The answer of a pod's <c>log?merged=true</c>.</summary>
/// <param name="Notes">Why lines may be missing.</param>
public sealed record MergedLogAnswer(IReadOnlyList<PodLogLine> Lines, IReadOnlyList<string> Notes)
{
    public static MergedLogAnswer Read(JsonNode? answer) => LenientJson.Read(answer, CommandAnswerJson.Default.MergedLogAnswer);
}

/// <summary>The answer of <c>/hive/v1/nodes/NODE/image</c>. The last two fields answer a request with a digest.</summary>
/// <param name="Shared">Other nodes may fetch the image from this one.</param>
/// <param name="Missing">The blobs that the node lacks. Null if the drone's release knows no digests.</param>
public sealed record NodeImageAnswer(string? Id, bool Shared, bool Installed, IReadOnlyList<string>? Missing)
{
    public static NodeImageAnswer Read(JsonNode? answer) => LenientJson.Read(answer, CommandAnswerJson.Default.NodeImageAnswer);
}

/// <summary>The answer of <c>POST /submit_task</c>.</summary>
/// <param name="Reason">Why the task was not executed. Null if it was.</param>
public sealed record SubmitAnswer(string Result, string Drone, string Task, string? Reason)
{
    public static SubmitAnswer Read(JsonNode? answer) => LenientJson.Read(answer, CommandAnswerJson.Default.SubmitAnswer);
}

/// <summary>The answer of <c>POST /hive/v1/browser-session</c>.</summary>
public sealed record BrowserLink(string Token, string User)
{
    public static BrowserLink Read(JsonNode? answer) => LenientJson.Read(answer, CommandAnswerJson.Default.BrowserLink);
}

/// <summary>The part of <c>/hive/v1/drones/NODE/upgrade</c> that names all queens.</summary>
/// <param name="Queens">Null if the server's release does not name them.</param>
public sealed record QueenNamesAnswer(string[]? Queens)
{
    public static QueenNamesAnswer Read(JsonNode? answer) => LenientJson.Read(answer, CommandAnswerJson.Default.QueenNamesAnswer);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SettingsAnswer))]
[JsonSerializable(typeof(MergedLogAnswer))]
[JsonSerializable(typeof(NodeImageAnswer))]
[JsonSerializable(typeof(SubmitAnswer))]
[JsonSerializable(typeof(BrowserLink))]
[JsonSerializable(typeof(QueenNamesAnswer))]
internal sealed partial class CommandAnswerJson : JsonSerializerContext;
