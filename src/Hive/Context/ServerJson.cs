using System.Text.Json.Serialization;
using Hive.Api.Documents;
using Hive.Api.Encryption;
using Hive.Api.Queens;
using Hive.Objects.Contracts;

namespace Hive.Context;

/// <summary>The API server's own records that commands read with <see cref="Primitives.LenientJson"/>.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(AuthorityAnswer))]
[JsonSerializable(typeof(EncryptionAnswer))]
[JsonSerializable(typeof(QueenGrant))]
[JsonSerializable(typeof(RewriteAnswer))]
internal sealed partial class ServerJson : JsonSerializerContext;
