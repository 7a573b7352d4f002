using System.Collections.Immutable;
using System.Text;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>An object and the bytes that stand for it in the store.</summary>
internal readonly record struct EncodedObject(string StoreKey, ReadOnlyMemory<byte> Bytes, HiveObject Value);

/// <summary>
/// Combines plans into one log entry, with one guarded transaction for each plan. Respects the
/// limits in <see cref="ControlLimits"/>. If a second plan writes a key that is already in the
/// entry, it is rejected and decided again later, because it was made without knowledge of the
/// first.
/// </summary>
internal sealed class BatchBuilder(ControlLimits limits, StorageCodec storage)
{
    private readonly List<WorkItem> _items = [];
    private readonly List<GuardedTransaction> _transactions = [];
    private readonly HashSet<ObjectKey> _written = [];

    /// <summary>Guards of the plan that is being added, by key and others.</summary>
    private readonly SortedDictionary<ObjectKey, Guard> _guards = [];
    private readonly List<Guard> _others = [];
    private readonly List<EncodedObject> _objects = [];
    private long _bytes;

    public bool IsEmpty => _transactions.Count == 0;

    /// <summary>True if no further plan should be added.</summary>
    public bool IsFull => _transactions.Count >= limits.TransactionsPerBatch || _bytes >= limits.BatchBytes;

    /// <summary>Number of plans that can still be added.</summary>
    public int Room => Math.Max(0, limits.TransactionsPerBatch - _transactions.Count);

    public IReadOnlyList<WorkItem> Items => _items;

    /// <summary>The objects that the entry writes.</summary>
    public IReadOnlyList<EncodedObject> Objects => _objects;

    /// <summary>Adds a plan. False if another plan of this entry writes one of the same keys.</summary>
    public bool TryAdd(in WorkItem item, Plan plan)
    {
        foreach (var write in plan.Writes)
        {
            if (write is not Write.Put && _written.Contains(write.Key)) return false;
        }
        _guards.Clear();
        _others.Clear();
        var operations = ImmutableArray.CreateBuilder<Operation>(plan.Writes.Length);
        foreach (var pin in plan.Pins) AddPin(pin);
        foreach (var write in plan.Writes)
        {
            // If another plan of this entry contains the same event, it is written only once.
            if (!_written.Add(write.Key)) continue;
            operations.Add(ToOperation(write));
        }
        _transactions.Add(new GuardedTransaction(
            [.. _guards.Values, .. _others], operations.ToImmutable(),
            [.. plan.Bumps.Select(name => new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(name)))]));
        _items.Add(item);
        return true;
    }

    public ControlBatchCommand Build(DecisionHeader header) => new(header, [.. _transactions]);

    private void AddPin(Pin pin)
    {
        switch (pin)
        {
            case Pin.Unchanged unchanged:
                _guards[unchanged.Key] = new Guard.Unchanged(unchanged.Key.ToStoreKey(), unchanged.ModifiedAt);
                break;
            case Pin.Incarnation incarnation:
                _others.Add(new Guard.SameIncarnation(incarnation.Key.ToStoreKey(), incarnation.CreatedAt));
                break;
            case Pin.Hidden hidden:
                _others.Add(new Guard.HiddenUnchanged(Encoding.UTF8.GetBytes(hidden.Name), hidden.BumpedAt));
                break;
            case Pin.Collection collection:
                byte[] from = Encoding.UTF8.GetBytes(RegistryKeys.Prefix(collection.Resource, collection.Namespace));
                byte[] to = [.. from[..^1], (byte)(from[^1] + 1)];
                _others.Add(new Guard.Holds(new Comparison(CompareTarget.Mod, CompareResult.Less, from, to, collection.At.Value + 1)));
                break;
            default:
                throw Invariant.Fail($"unknown pin {pin}");
        }
    }

    private Operation ToOperation(Write write)
    {
        byte[] key = write.Key.ToStoreKey();
        _bytes += key.Length;
        switch (write)
        {
            case Write.Create create:
                _guards[write.Key] = new Guard.Unchanged(key, Revision.Zero);
                return Put(write.Key, key, create.Value);
            case Write.Replace replace:
                _guards[write.Key] = new Guard.Unchanged(key, replace.Expected);
                return Put(write.Key, key, replace.Value);
            case Write.Remove remove:
                _guards[write.Key] = new Guard.Unchanged(key, remove.Expected);
                return new DeleteOperation(key);
            case Write.Note note:
                _guards[write.Key] = new Guard.Unchanged(key, note.Expected);
                _bytes += note.Text.Length;
                return new PutOperation(key, Encoding.UTF8.GetBytes(note.Text));
            case Write.Put put:
                return Put(write.Key, key, put.Value);
            default:
                throw Invariant.Fail($"unknown write {write}");
        }
    }

    private PutOperation Put(in ObjectKey name, byte[] key, HiveObject value)
    {
        byte[] encoded = ObjectCodec.Encode(value);
        if (KindCatalog.BuiltIn.TryFindStored(name.Resource, out var kind)) encoded = storage.Protect(kind, key, encoded);
        if (value.Metadata.ResourceVersion.Length == 0) _objects.Add(new EncodedObject(Encoding.UTF8.GetString(key), encoded, value));
        _bytes += encoded.Length;
        return new PutOperation(key, encoded);
    }
}
