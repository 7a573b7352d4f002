using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Primitives;

namespace Hive.Api.Documents;

/// <summary>The types in requests and answers of Hive's own endpoints.</summary>
[JsonSerializable(typeof(JsonObject))]
[JsonSerializable(typeof(AuthorityAnswer))]
[JsonSerializable(typeof(CertificateBody))]
[JsonSerializable(typeof(Delegation))]
[JsonSerializable(typeof(EncryptionAnswer))]
[JsonSerializable(typeof(EncryptionKeyBody))]
[JsonSerializable(typeof(ForkAnswer))]
[JsonSerializable(typeof(ForkReport))]
[JsonSerializable(typeof(JoinRequest))]
[JsonSerializable(typeof(JoinAnswer))]
[JsonSerializable(typeof(NodePolicies))]
[JsonSerializable(typeof(PeerRequest))]
[JsonSerializable(typeof(PeerAnswer))]
[JsonSerializable(typeof(PolicyAnswer))]
[JsonSerializable(typeof(QueenGrant))]
[JsonSerializable(typeof(QueenJoinRequest))]
[JsonSerializable(typeof(NodeSight))]
[JsonSerializable(typeof(RemoveAnswer))]
[JsonSerializable(typeof(RenewRequest))]
[JsonSerializable(typeof(RenewAnswer))]
[JsonSerializable(typeof(RewriteAnswer))]
[JsonSerializable(typeof(SessionRecord))]
[JsonSerializable(typeof(SessionRequest))]
[JsonSerializable(typeof(SessionAnswer))]
[JsonSerializable(typeof(StatusRequest))]
[JsonSerializable(typeof(StatusAnswer))]
[JsonSerializable(typeof(StoreHistory))]
[JsonSerializable(typeof(SubmitRequest))]
[JsonSerializable(typeof(TaskRecord))]
[JsonSerializable(typeof(TunnelRequest))]
[JsonSourceGenerationOptions(MaxDepth = DeepJson.Depth)]
internal sealed partial class EndpointTypes : JsonSerializerContext;

/// <summary>JSON format of Hive's own endpoints: camel case, without null values.</summary>
public static class EndpointJson
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        MaxDepth = DeepJson.Depth,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        NumberHandling = JsonNumberHandling.Strict,
        TypeInfoResolver = EndpointTypes.Default,
    };

    public static byte[] Write<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T)));

    /// <summary>Parses the body. The error describes what is wrong.</summary>
    public static Outcome<T> Read<T>(ReadOnlySpan<byte> json) where T : class
    {
        try
        {
            T? value = JsonSerializer.Deserialize(json, (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T)));
            return value is null ? StatusErrors.BadRequest("the body must be a JSON object") : value;
        }
        catch (JsonException wrong)
        {
            return StatusErrors.BadRequest($"the body does not have the expected fields: {wrong.Message}");
        }
    }
}
