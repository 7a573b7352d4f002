using System.Globalization;
using System.Text;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Operations;
using Hive.Store;

namespace Hive.Features.Operations;

/// <summary>A stored operation as it was read.</summary>
/// <param name="Modified">Zero for a new one.</param>
internal sealed record OperationEntry(long Id, StoredOperation Stored, Revision Modified)
{
    public OperationRecord Record => Stored.Record;

    public OperationEntry With(OperationRecord record) => this with { Stored = Stored with { Record = record } };

    public OperationView ViewAt(TimeSpan now) =>
        OperationView.Of(Id.ToString(CultureInfo.InvariantCulture), Stored.Creator.User.Name, Record, now);
}

/// <summary>The keys of operations in the store. A record that cannot be read, such as one of a later release, is left alone.</summary>
internal sealed class OperationStore(StoreClient store, StorageCodec codec)
{
    public const string Prefix = "/hive/operations/";

    private const string AttachmentPrefix = "/hive/operation-attachments/";

    /// <summary>Each new operation rewrites this key. So two of them cannot both find a claim free.</summary>
    private const string LastIdKey = "/hive/last-operation";

    private static readonly KindDefinition Confidential = KindOf<Secret>.Definition;

    private readonly Lock _gate = new();
    private Dictionary<(long Id, Revision Modified), StoredOperation?> _decoded = [];

    public static long NextId(StoreSnapshot at)
    {
        KeyValue? last = at.Get(KeySpace.Bytes(LastIdKey));
        return last is null ? 1 : long.Parse(last.Value.Span, CultureInfo.InvariantCulture) + 1;
    }

    /// <summary>The oldest comes first.</summary>
    public OperationEntry[] List(StoreSnapshot at)
    {
        byte[] prefix = KeySpace.Bytes(Prefix);
        Dictionary<(long Id, Revision Modified), StoredOperation?> present = [];
        lock (_gate)
        {
            foreach (KeyValue pair in at.Scan(prefix, KeySpace.End(prefix)))
            {
                if (!long.TryParse(pair.Key.Span[prefix.Length..], CultureInfo.InvariantCulture, out long id)) continue;
                bool isKnown = _decoded.TryGetValue((id, pair.ModRevision), out StoredOperation? stored);
                present[(id, pair.ModRevision)] = isKnown ? stored : OperationJson.Read<StoredOperation>(pair.Value.Span);
            }
            _decoded = present;
        }
        var readable = present.Where(pair => pair.Value is not null).OrderBy(pair => pair.Key.Id);
        return [.. readable.Select(pair => new OperationEntry(pair.Key.Id, pair.Value!, pair.Key.Modified))];
    }

    /// <summary>Returns null if the operation has none, or if this queen lacks its key.</summary>
    public byte[]? FindAttachment(StoreSnapshot at, long id)
    {
        KeyValue? pair = at.Get(KeySpace.Bytes(AttachmentPrefix + id));
        return pair is null ? null : codec.Keys.Decrypt(pair.Key.Span, pair.Value, out _)?.ToArray();
    }

    /// <summary>Stores a new operation, and the ends of those that it replaces. The revision is null after a conflict.</summary>
    public Task<Outcome<Revision?>> CreateAsync(
        StoreSnapshot at, OperationEntry created, byte[]? attachment, OperationEntry[] replaced, Term? term, CancellationToken cancellation)
    {
        byte[] lastId = KeySpace.Bytes(LastIdKey);
        Comparison isLast = ObjectStorage.Unchanged(LastIdKey, at.Get(lastId)?.ModRevision ?? Revision.Zero);
        List<Operation> writes = [new PutOperation(lastId, Encoding.ASCII.GetBytes($"{created.Id}"))];
        if (attachment is not null)
        {
            byte[] key = KeySpace.Bytes(AttachmentPrefix + created.Id);
            writes.Add(new PutOperation(key, codec.Protect(Confidential, key, attachment)));
        }
        writes.AddRange(replaced.Append(created).SelectMany(WritesOf));
        return CommitAsync([isLast, .. replaced.Select(IsUnchanged)], writes, term, cancellation);
    }

    /// <summary>Writes an operation unless it has changed since it was read. The revision is null if it has.</summary>
    public Task<Outcome<Revision?>> ReplaceAsync(OperationEntry entry, Term? term, CancellationToken cancellation) =>
        CommitAsync([IsUnchanged(entry)], [.. WritesOf(entry)], term, cancellation);

    public Task<Outcome<Revision?>> DeleteAsync(OperationEntry entry, Term term, CancellationToken cancellation) =>
        CommitAsync([IsUnchanged(entry)], [new DeleteOperation(KeySpace.Bytes(Prefix + entry.Id))], term, cancellation);

    private static Comparison IsUnchanged(OperationEntry entry) => ObjectStorage.Unchanged(Prefix + entry.Id, entry.Modified);

    private static IEnumerable<Operation> WritesOf(OperationEntry entry)
    {
        if (entry.Record.HasEnded) yield return new DeleteOperation(KeySpace.Bytes(AttachmentPrefix + entry.Id));
        yield return new PutOperation(KeySpace.Bytes(Prefix + entry.Id), OperationJson.Write(entry.Stored));
    }

    /// <summary>The writes pass when the store is full, because a drain or a move may be the remedy. They are bounded.</summary>
    private async Task<Outcome<Revision?>> CommitAsync(
        Comparison[] guards, List<Operation> writes, Term? term, CancellationToken cancellation)
    {
        var command = new MutateCommand(new TxnOperation([.. guards], [.. writes], [])) { IsEssential = true };
        return ObjectWriter.Committed(await store.InTerm(term).MutateAsync(command, cancellation));
    }
}
