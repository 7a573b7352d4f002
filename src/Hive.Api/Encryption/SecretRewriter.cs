using System.Text;
using Hive.Api.Documents;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Encryption;

/// <summary>
/// Encrypts stored objects again with the current key. Their content, leases and owners do not
/// change. They get new revisions, as with any write.
/// </summary>
public sealed class SecretRewriter(StoreClient store, StorageCodec codec)
{
    /// <summary>
    /// Number of objects for each call. So the caller can show progress, and an interrupted run can
    /// continue.
    /// </summary>
    private const int Batch = 100;

    /// <summary>
    /// Number of objects for each key. The empty name stands for objects that are not encrypted.
    /// </summary>
    public async ValueTask<Outcome<SortedDictionary<string, int>>> CountAsync(CancellationToken cancellation)
    {
        if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        foreach ((_, KeyValue kv) in MissingKeys.Confidential(at))
        {
            string key = EncryptionKeys.KeyNameOf(kv.Value.Span) ?? "";
            counts[key] = counts.GetValueOrDefault(key) + 1;
        }
        return counts;
    }

    /// <summary>Rewrites some of the objects that do not use the current key yet.</summary>
    public async ValueTask<Outcome<RewriteAnswer>> RewriteAsync(CancellationToken cancellation)
    {
        if (codec.Keys.Writing is not { } key)
        {
            return StatusErrors.BadRequest("this queen has no key for encryption; `hive encryption rotate` creates one");
        }
        if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        (KindDefinition Kind, KeyValue Kv)[] waiting = [.. MissingKeys.Confidential(at)
            .Where(found => EncryptionKeys.KeyNameOf(found.Kv.Value.Span) != key.Name)];
        Outcome<bool>[] rewritten = await Task.WhenAll(waiting.Take(Batch)
            .Select(found => RewriteAsync(found.Kind, found.Kv, cancellation)));
        foreach (Outcome<bool> one in rewritten)
        {
            if (!one.TryGet(out _, out error)) return error;
        }
        int done = rewritten.Count(one => one.Value);
        return new RewriteAnswer(done, waiting.Length - done);
    }

    /// <summary>False if another client changed the object first.</summary>
    private async Task<Outcome<bool>> RewriteAsync(KindDefinition kind, KeyValue kv, CancellationToken cancellation)
    {
        string name = Encoding.UTF8.GetString(kv.Key.Span);
        if (codec.Keys.Decrypt(kv.Key.Span, kv.Value, out string? problem) is not { } plain)
        {
            return StatusErrors.Internal($"{name} cannot be read: {problem}");
        }
        var put = new PutOperation(kv.Key, codec.Protect(kind, kv.Key.Span, plain.ToArray()), kv.Lease);
        var guarded = new TxnOperation([ObjectStorage.Unchanged(name, kv.ModRevision)], [put], []);
        return ObjectWriter.Committed(await store.MutateAsync(new MutateCommand(guarded), cancellation))
            .TryGet(out Revision? revision, out StatusError? error) ? revision is not null : error;
    }
}
