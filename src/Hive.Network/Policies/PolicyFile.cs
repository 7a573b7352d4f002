using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Network.Policies;

/// <summary>A queen's answer with this node's network policies.</summary>
internal sealed record ReceivedPolicies(string Tag, long Revision, NodePolicies Policies);

/// <summary>
/// What a drone needs to know about network policies after a restart while no queen answers.
/// </summary>
/// <param name="Received">The last answer. The file calls it "heard", as older versions wrote it.</param>
/// <param name="Confirmed">UIDs of pods whose policies were confirmed by a queen before they were
/// connected. Newest last.</param>
internal sealed record PolicyFile([property: JsonPropertyName("heard")] ReceivedPolicies? Received, ImmutableArray<string> Confirmed)
{
    /// <summary>Null if there is no file, or if the machine stopped while it was written.</summary>
    public static PolicyFile? Read(string path)
    {
        try
        {
            return File.Exists(path) ? JsonSerializer.Deserialize(SystemFile.ReadBytes(path), PolicyJson.Default.PolicyFile) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public void Write(string path) =>
        WholeFiles.Write(path, JsonSerializer.SerializeToUtf8Bytes(this, PolicyJson.Default.PolicyFile), WholeFiles.Public);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(PolicyFile))]
[JsonSerializable(typeof(ReceivedPolicies))]
internal sealed partial class PolicyJson : JsonSerializerContext;
