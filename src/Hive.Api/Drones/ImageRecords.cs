using System.Text.Json.Nodes;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>Reads and writes the <see cref="PushedImage"/> records for <see cref="ImageEndpoint"/>.</summary>
internal sealed class ImageRecords(IQueen queen, ObjectStorage storage, StoreClient store, ObjectWriter writer, Authorizer authorizer)
{
    /// <summary>After this time a drone gets this queen's own state, because a container waits for the answer.</summary>
    private static readonly TimeSpan FreshWithin = TimeSpan.FromSeconds(2);

    private static KindDefinition Kind => KindOf<PushedImage>.Definition;

    /// <summary>A queen of an earlier release would not tell drones of a record.</summary>
    public bool AreKnownToAllQueens => queen.Status.ReachedLevel >= FormatLevel.Sessions;

    /// <summary>A record decides for all nodes, so its writer needs the right to push to each of them.</summary>
    public bool MayWrite(ApiRequest request, StoreSnapshot at) => storage.Scan<Node>(at, "")
        .All(node => authorizer.Decide(request.User, AccessRequest.ForPath("post", $"/hive/v1/nodes/{node.Name}/image")).Allowed);

    public Stored<PushedImage>? Find(StoreSnapshot at, string image) =>
        PushedImages.RecordName(image) is { } name ? storage.Find<PushedImage>(at, "", name) : null;

    /// <summary>The digests for a node's architecture, by the names of their records, and the unused records.</summary>
    /// <param name="image">Empty for all images.</param>
    public async ValueTask<Outcome<JsonObject>> DigestsAsync(string node, string image, CancellationToken cancellation)
    {
        await CatchUpAsync(cancellation);
        StoreSnapshot at = storage.Local;
        if (ArchitectureOf(at, node) is not { Length: > 0 } architecture) return StatusErrors.NotFound("nodes", "", node);
        PushedImage?[] records = image.Length == 0 ? [.. storage.Scan<PushedImage>(at, "")] : [Find(at, image)?.Value];
        JsonObject digests = [];
        foreach (PushedImage record in records.OfType<PushedImage>())
        {
            if (NodeVersions.Find(record, node, architecture) is { } digest) digests[record.Name] = digest;
        }
        IEnumerable<JsonNode> unused = records.OfType<PushedImage>()
            .Where(record => record.Status.UnusedSince is not null)
            .OrderBy(record => record.Spec.PushedAt)
            .Select(record => JsonValue.Create(record.Name));
        return new JsonObject { ["digests"] = digests, ["unused"] = new JsonArray([.. unused]) };
    }

    /// <summary>Records a version that a node has installed. The versions for other architectures stay.</summary>
    /// <remarks>With the flag <c>only</c>, an existing record gives the version to this node alone.</remarks>
    public async ValueTask<StatusError?> WriteAsync(ApiRequest request, string node, string image, string digest)
    {
        if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        if (ArchitectureOf(at, node) is not { Length: > 0 } architecture) return StatusErrors.NotFound("nodes", "", node);
        PushedImage Pushed(PushedImage record) => record.Spec.Digests.Get(architecture) == digest ? record : record with
        {
            Spec = new PushedImageSpec
            {
                Image = image,
                Digests = record.Spec.Digests.With(architecture, digest),
                PushedBy = request.User.Name,
                PushedAt = NodeObservations.TimeOf(at),
            },
        };

        string name = PushedImages.RecordName(image)!;
        if (Find(at, image) is null)
        {
            PushedImage first = Pushed(new PushedImage { Metadata = new ObjectMeta { Name = name } });
            if ((await writer.CreateAsync(Kind, first, IntentOf(request), request.Cancellation)).TryGet(out _, out error)) return null;
            if (error.Code != 409) return error;
        }

        // An earlier queen would neither tell a node of its own version, nor end that by a push to all nodes.
        bool isForOneNode = request.Query.Flag("only") && queen.Status.ReachedLevel >= FormatLevel.Histories;
        bool GetsThisPush(string other) => ArchitectureOf(at, other) is not { } own || own == architecture;
        PushedImage Updated(PushedImage record) =>
            isForOneNode ? NodeVersions.With(record, node, digest) : NodeVersions.Without(Pushed(record), GetsThisPush);

        Outcome<WriteAnswer> written = await writer.UpdateAsync(
            Kind, "", name, "", IntentOf(request), record => Updated((PushedImage)record), request.Cancellation);
        return written.TryGet(out _, out error) ? null : error;
    }

    /// <summary>Deletes the record after a removal, or after the push of a whole archive, whose image it would hide.</summary>
    public async ValueTask<StatusError?> DeleteAsync(ApiRequest request, string image)
    {
        while (true)
        {
            if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            if (Find(at, image) is not { } record) return null;
            var stored = new Stored<HiveObject>(record.Value, record.Kv);
            Outcome<Revision?> removed = await writer.RemoveAsync(Kind, record.Value, stored, IntentOf(request), request.Cancellation);
            if (!removed.TryGet(out Revision? revision, out error)) return error;
            if (revision is not null) return null;
        }
    }

    private static WriteIntent IntentOf(ApiRequest request) => new WriteOptions(DryRun: false, default, "hive-image-push").Of(request);

    private string? ArchitectureOf(StoreSnapshot at, string node) => storage.Find<Node>(at, "", node)?.Value.Status.NodeInfo?.Architecture;

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(FreshWithin);
        await ((Task)queen.ReadAsync(limit.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
