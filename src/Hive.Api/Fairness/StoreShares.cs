using System.Text;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Fairness;

/// <summary>Keeps the last room of the store for small namespaces. In a nearly full store, none grows beyond what is still free.</summary>
public sealed class StoreShares(IQueen queen, ServedResources served, Authorizer authorizer)
{
    /// <summary>An update may add this much, so that leases and conditions can still be written.</summary>
    private const int FreeGrowth = 1024;

    /// <summary>From this use of the quota on, small growth counts too. Many small updates would otherwise fill the store.</summary>
    private const int StrictPercent = 90;

    private static readonly DecodedKeys Decoded = new(DecodedWeight.Prefix, DecodedWeight.Of);

    /// <summary>Null if the user may make this write.</summary>
    public StatusError? Check(Caller user, string space, PutOperation put, StoreSnapshot at)
    {
        if (space.Length == 0 || user.IsSystem) return null;
        StoreSpace before = queen.Status.Space;
        // A full store has its own refusal.
        if (before.Quota == 0 || before.Level >= SpaceLevel.Full) return null;
        long growth = StoreMeter.WeightOf(Decoded, put.Key.Span, put.Value.Span) - (at.Get(put.Key) is { } old ? WeightOf(old) : 0);
        StoreSpace after = before with { Used = before.Used + growth };
        long free = before.Used < before.Quota / 100 * StrictPercent ? FreeGrowth : 0;
        if (growth <= free || after.Level == SpaceLevel.Plenty || authorizer.IsAdministrator(user)) return null;
        if (!HoldsMore(at, space, after.Quota - after.Used - growth)) return null;
        return StatusErrors.NoSpace($"the store uses {before}, and the namespace \"{space}\" would hold more than is left for all "
            + "others; delete objects in it, or give the queens more memory");
    }

    /// <summary>Reads all objects. Returns null if no namespace has one.</summary>
    public static (string Namespace, long Bytes)? FindLargest(ResourceCatalog kinds, StoreSnapshot at)
    {
        Dictionary<string, long> held = [];
        foreach (byte[] prefix in PrefixesOf(kinds, ""))
        {
            foreach (KeyValue pair in at.Scan(prefix, KeySpace.End(prefix)))
            {
                string space = Encoding.UTF8.GetString(pair.Key.Span[prefix.Length..]).Split('/')[0];
                held[space] = held.GetValueOrDefault(space) + WeightOf(pair);
            }
        }
        return held.Count == 0 ? null : held.Select(one => (one.Key, one.Value)).MaxBy(one => one.Value);
    }

    private static IEnumerable<byte[]> PrefixesOf(ResourceCatalog kinds, string space) =>
        kinds.Stored.Where(kind => kind.Namespaced).Select(kind => kind.StoragePrefix(space)).Distinct().Select(KeySpace.Bytes);

    private static long WeightOf(KeyValue pair) => StoreMeter.WeightOf(Decoded, pair.Key.Span, pair.Value.Span);

    private bool HoldsMore(StoreSnapshot at, string space, long bytes)
    {
        IEnumerable<byte[]> prefixes = PrefixesOf(served.Current, space);
        foreach (KeyValue pair in prefixes.SelectMany(prefix => at.Scan(prefix, KeySpace.End(prefix))))
        {
            bytes -= WeightOf(pair);
            if (bytes < 0) break;
        }
        return bytes < 0;
    }
}
