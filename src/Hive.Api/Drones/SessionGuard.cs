using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>
/// Refuses a drone's write to the Kubernetes API if another machine has the node's name, and leaves
/// all other requests to the next endpoints. Drones of earlier releases name no session, and pass.
/// </summary>
internal sealed class SessionGuard(ObjectStorage storage, StoreClient store) : IEndpoint
{
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Target is null || request.User.NodeName is not { Length: > 0 } node) return false;
        string named = request.Query.Text(SessionRequest.Parameter);
        if (named.Length == 0 || Allows(storage.Local, node, named)) return false;
        // This queen may not know the newest session yet.
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(request.Cancellation);
        if (fresh.TryGet(out StoreSnapshot? at, out StatusError? error) && Allows(at, node, named)) return false;
        await request.RefuseAsync(error ?? StatusErrors.Conflict("nodes", "", node, "this drone does not have the node's session"));
        return true;
    }

    public bool Allows(StoreSnapshot at, string name, string lease)
    {
        // A session needs a Node, so its creation needs no session.
        if (storage.Find<Node>(at, "", name)?.Value is not { } node) return true;
        SessionRecord? session = Sessions.Find(at, name)?.Record;
        return session is not null && session.NodeUid == node.Metadata.Uid ? session.Lease == lease : NodeDispute.Of(node) is null;
    }
}
