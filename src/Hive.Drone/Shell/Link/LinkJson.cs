using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Hive.Client.Kubernetes;
using Hive.Objects.Contracts;
using Hive.Primitives;

namespace Hive.Drone.Shell;

/// <summary>Writes and reads the messages of Hive's own endpoints.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, MaxDepth = DeepJson.Depth)]
[JsonSerializable(typeof(SessionRequest))]
[JsonSerializable(typeof(SessionAnswer))]
[JsonSerializable(typeof(RenewRequest))]
[JsonSerializable(typeof(RenewAnswer))]
[JsonSerializable(typeof(StatusRequest))]
[JsonSerializable(typeof(StatusAnswer))]
[JsonSerializable(typeof(ForkReport))]
[JsonSerializable(typeof(ForkAnswer))]
[JsonSerializable(typeof(NodeSight))]
[JsonSerializable(typeof(PeerRequest))]
[JsonSerializable(typeof(PeerAnswer))]
internal sealed partial class LinkJson : JsonSerializerContext
{
    public static JsonObject Write<T>(T message) => JsonSerializer.SerializeToNode(message, InfoOf<T>())!.AsObject();

    /// <summary>Null if the call failed, or its answer has another form.</summary>
    public static T? Read<T>(ApiAnswer answer) where T : class
    {
        try
        {
            return answer.Ok ? answer.Body?.Deserialize(InfoOf<T>()) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonTypeInfo<T> InfoOf<T>() => (JsonTypeInfo<T>)Default.GetTypeInfo(typeof(T))!;
}
