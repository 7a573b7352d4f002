using System.Collections.Concurrent;
using System.Text;
using Hive.Admission;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Webhooks;

/// <summary>
/// Reads and encodes objects in the version of a request. If a custom resource has a conversion
/// webhook, it converts stored objects of other versions, once for each revision of an object. For
/// all other kinds this needs no waiting.
/// </summary>
public sealed class VersionedObjects(ObjectStorage storage, AskWebhook ask, Identifiers identifiers, ApiLimits limits)
{
    private readonly RevisionCache<ConvertedKey, HiveObject> _converted = new(limits.DecodedObjects, limits.DecodedBytes);

    /// <summary>
    /// Requests in progress. All watchers of a version need the same object at the same time.
    /// </summary>
    private readonly ConcurrentDictionary<(KindDefinition Kind, string Objects), Lazy<Task<Outcome<HiveObject[]>>>> _running = new();

    private readonly record struct ConvertedKey(KindDefinition Kind, string Key, Revision At);

    /// <summary>Whether a webhook converts between the versions of the kind.</summary>
    public static bool AreConverted(KindDefinition kind) => kind is CustomKind { Conversion: not null };

    /// <summary>The object, or null if it does not exist.</summary>
    public async ValueTask<Outcome<Stored<HiveObject>?>> FindAsync(
        StoreSnapshot at, KindDefinition kind, string space, string name, CancellationToken cancellation)
    {
        if (storage.Find(at, kind, space, name) is not { } found) return new Outcome<Stored<HiveObject>?>((Stored<HiveObject>?)null);
        if (found.Value.ApiVersion == kind.ApiVersion || !AreConverted(kind)) return found;
        return (await ReadAsync(kind, [found.Kv], cancellation)).TryGet(out IReadOnlyList<HiveObject>? read, out StatusError? error)
            ? new Stored<HiveObject>(read[0], found.Kv)
            : error;
    }

    /// <summary>The objects in the key-value pairs, in the same order.</summary>
    public async ValueTask<Outcome<IReadOnlyList<HiveObject>>> ReadAsync(
        KindDefinition kind, IReadOnlyList<KeyValue> pairs, CancellationToken cancellation)
    {
        var items = new HiveObject[pairs.Count];
        for (int i = 0; i < items.Length; i++) items[i] = storage.Decode(kind, pairs[i]);
        if (kind is not CustomKind { Conversion: not null } to) return items;
        var foreign = new List<int>();
        for (int i = 0; i < items.Length; i++)
        {
            if (items[i].ApiVersion == kind.ApiVersion) continue;
            if (_converted.Find(KeyOf(kind, pairs[i])) is { } known) items[i] = known;
            else foreign.Add(i);
        }
        while (foreign.Count > 0)
        {
            int count = 1;
            for (long bytes = pairs[foreign[0]].Value.Length; count < foreign.Count
                && (bytes += pairs[foreign[count]].Value.Length) <= limits.ConversionBytes;)
            {
                count++;
            }
            HiveObject[] asked = [.. foreign.Take(count).Select(index => items[index])];
            string names = NamesOf(foreign.Take(count).Select(index => pairs[index]));
            Outcome<HiveObject[]> answer = await ShareAsync(to, names, asked, cancellation);
            if (!answer.TryGet(out HiveObject[]? converted, out StatusError? error)) return error;
            for (int i = 0; i < count; i++)
            {
                KeyValue pair = pairs[foreign[i]];
                items[foreign[i]] = converted[i];
                _converted.Add(KeyOf(kind, pair), converted[i], pair.Value.Length);
            }
            foreign.RemoveRange(0, count);
        }
        return items;
    }

    /// <summary>The value to write for an object of the kind.</summary>
    public async ValueTask<Outcome<byte[]>> EncodeAsync(KindDefinition kind, HiveObject value, CancellationToken cancellation)
    {
        if (kind is not CustomKind { Conversion: not null, StorageVersion: var stored }) return storage.Encode(kind, value);
        return (await ConvertAsync(kind, value, stored, cancellation)).TryGet(out HiveObject? converted, out StatusError? error)
            ? storage.Encode(stored, converted)
            : error;
    }

    /// <summary>An object in another version of its resource.</summary>
    public async ValueTask<Outcome<HiveObject>> ConvertAsync(
        KindDefinition from, HiveObject value, KindDefinition to, CancellationToken cancellation)
    {
        HiveObject named = value with { ApiVersion = from.ApiVersion, Kind = from.Kind };
        if (from.ApiVersion == to.ApiVersion) return named;
        return (await AskAsync((CustomKind)to, [named], cancellation)).TryGet(out HiveObject[]? converted, out StatusError? error)
            ? converted[0]
            : error;
    }

    private static ConvertedKey KeyOf(KindDefinition kind, KeyValue pair) =>
        new(kind, Encoding.UTF8.GetString(pair.Key.Span), pair.ModRevision);

    private static string NamesOf(IEnumerable<KeyValue> pairs) =>
        string.Join('\n', pairs.Select(pair => $"{Encoding.UTF8.GetString(pair.Key.Span)} {pair.ModRevision}"));

    /// <summary>
    /// If another caller already sent a request for the same objects, waits for its response. If one caller is
    /// cancelled, the request continues for the others.
    /// </summary>
    /// <param name="objects">Names each object and its revision.</param>
    private Task<Outcome<HiveObject[]>> ShareAsync(CustomKind to, string objects, HiveObject[] items, CancellationToken cancellation)
    {
        (KindDefinition Kind, string Objects) key = (to, objects);
        return _running.GetOrAdd(key, _ => new(RunAsync)).Value.WaitAsync(cancellation);

        async Task<Outcome<HiveObject[]>> RunAsync()
        {
            try
            {
                return await AskAsync(to, items, CancellationToken.None);
            }
            finally
            {
                _running.TryRemove(key, out _);
            }
        }
    }

    private async Task<Outcome<HiveObject[]>> AskAsync(CustomKind to, HiveObject[] items, CancellationToken cancellation)
    {
        var order = new ConversionOrder(to, items, identifiers.Uid());
        WebhookAnswer answer = await ask(WebhookTarget.Of(to.Conversion!.ClientConfig!), order.Body,
            limits.ConversionTimeout, cancellation);
        if (answer.Error.Length > 0) return Failed($"conversion webhook for {order.Subject} failed: {answer.Error}");
        Decoded<IReadOnlyList<HiveObject>> settled = order.Settle(answer.Body);
        return settled.Ok ? settled.Value.ToArray() : Failed(settled.Error);
    }

    private static StatusError Failed(string message) => new(500, "", message);
}
