using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Documents;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>
/// <c>POST /hive/v1/drones/NODE/tunnel</c> writes the node's <see cref="TunnelIdentity"/>. The queen
/// adds the caller's address, which the drone cannot choose, and refuses the key of another node.
/// </summary>
internal sealed class TunnelEndpoint(ObjectStorage storage, StoreClient store) : IEndpoint
{
    private const int LongestRelease = 100;

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (!request.IsMethod("POST") || request.Path.Split('/') is not ["", "hive", "v1", "drones", var node, "tunnel"]) return false;
        if (await PublishAsync(request, node) is { } error) await request.RefuseAsync(error);
        else await request.AnswerLineAsync(200, new JsonObject());
        return true;
    }

    private async ValueTask<StatusError?> PublishAsync(ApiRequest request, string name)
    {
        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? bytes, out StatusError? error)) return error;
        if (!EndpointJson.Read<TunnelRequest>(bytes).TryGet(out TunnelRequest? body, out error)) return error;
        bool isValid = body.Key is "" || (TunnelIdentity.IsKey(body.Key ?? "") && body.Port is > 0 and <= ushort.MaxValue);
        if (!isValid) return StatusErrors.BadRequest("key must be a public key of WireGuard in base64, and port its UDP port");
        if (body.Release is { } release && (release.Length > LongestRelease || release.Any(char.IsWhiteSpace)))
        {
            return StatusErrors.BadRequest($"release must be one word of at most {LongestRelease} characters");
        }
        if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out error)) return error;
        if (storage.Find<Node>(at, "", name) is not { } stored) return StatusErrors.NotFound("nodes", "", name);
        Node[] nodes = [.. storage.Scan<Node>(at, "")];
        if (nodes.Any(other => other.Name != name && TunnelIdentity.Of(other)?.Key == body.Key))
        {
            return StatusErrors.Conflict("nodes", "", name, "another node has this key");
        }
        TunnelIdentity? identity = body.Key is "" ? null : IdentityOf(request, body, stored.Value, nodes);
        return await WriteAsync(stored, identity?.ToString(), request.Cancellation);
    }

    private async ValueTask<StatusError?> WriteAsync(Stored<Node> stored, string? identity, CancellationToken cancellation)
    {
        const string Name = TunnelIdentity.Annotation;
        ObjectMeta meta = stored.Value.Metadata;
        if (meta.Annotations.Get(Name) == identity) return null;
        meta = meta with { Annotations = identity is null ? meta.Annotations.Without(Name) : meta.Annotations.With(Name, identity) };
        await new NodeObservations(storage, store).TryWriteAsync(stored, stored.Value with { Metadata = meta }, cancellation);
        bool isWritten = storage.Find<Node>(storage.Local, "", meta.Name)?.Value.Metadata.Annotations.Get(Name) == identity;
        return isWritten ? null : StatusErrors.Unavailable("the node could not be written; try again");
    }

    private static TunnelIdentity IdentityOf(ApiRequest request, TunnelRequest body, Node node, Node[] nodes)
    {
        IPAddress seen = request.Http.Connection.RemoteIpAddress ?? IPAddress.Loopback;
        seen = seen.IsIPv4MappedToIPv6 ? seen.MapToIPv4() : new IPAddress(seen.GetAddressBytes());
        return new TunnelIdentity(body.Key!, body.Port, seen, IsBehindNat: body.Addresses?.Contains(seen.ToString()) != true)
        {
            Release = body.Release ?? "",
            Created = node.Metadata.CreationTimestamp?.UnixSeconds,
            Held = AddressClaims.Grant(node, seen, nodes),
        };
    }
}
