using System.Collections.Immutable;
using Hive.Objects;

namespace Hive.DataModel;

/// <summary>The rows that a claim must have.</summary>
/// <param name="MayWait">The user knows that the rows are not there. Then no pod may run on the claim without them.</param>
public sealed record Promise(PersistentVolumeClaim Claim, ImmutableHashSet<string> Rows, bool MayWait = false);

public sealed class BrokenPromiseException(string message) : Exception(message);

/// <summary>The oracle. It knows what was written and what the user was told, and none of Hive's plans.</summary>
public sealed class Ledger
{
    /// <summary>Rows that must be on some disk: for good, and until deleted volumes expire.</summary>
    private readonly HashSet<string> _kept = [], _deleted = [];

    /// <summary>By <see cref="Scene.KeyOf"/>.</summary>
    public ImmutableSortedDictionary<string, Promise> Promises { get; private set; } =
        ImmutableSortedDictionary.Create<string, Promise>(StringComparer.Ordinal);

    public static void Demand(bool holds, string otherwise)
    {
        if (!holds) throw new BrokenPromiseException(otherwise);
    }

    public void Expect(Promise promise) => Promises = Promises.SetItem(Scene.KeyOf(promise.Claim), promise);

    public void ExpectOnly(IEnumerable<Promise> promises)
    {
        Promises = Promises.Clear();
        foreach (Promise promise in promises) Expect(promise);
    }

    /// <summary>The claim has these rows now.</summary>
    public void See(PersistentVolumeClaim claim, ImmutableHashSet<string> rows)
    {
        Expect(new Promise(claim, rows));
        _kept.UnionWith(rows);
    }

    /// <summary>The user has agreed to the deletion of this claim.</summary>
    public void Release(string key, Scene before)
    {
        ImmutableHashSet<string> rows =
            before.Claims.Where(claim => Scene.KeyOf(claim) == key).Select(before.RowsOf).FirstOrDefault() ?? [];
        _kept.ExceptWith(rows);
        _deleted.UnionWith(rows);
        Promises = Promises.Remove(key);
    }

    /// <summary>A fault has destroyed these rows.</summary>
    public void Destroy(IEnumerable<string> rows)
    {
        string[] lost = [.. rows];
        _kept.ExceptWith(lost);
        _deleted.ExceptWith(lost);
    }

    public void ExpireDeleted() => _deleted.Clear();

    public void Check(Scene scene)
    {
        var claims = scene.Claims.ToDictionary(Scene.KeyOf);
        foreach ((string key, Promise promise) in Promises)
        {
            Demand(claims.TryGetValue(key, out PersistentVolumeClaim? claim), $"the claim {key} is gone without consent");
            string lacking = string.Join(' ', promise.Rows.Except(scene.RowsOf(claim!) ?? []));
            if (lacking.Length == 0) continue;
            Demand(!scene.IsInUse(claim!), $"a pod runs on {key} without its rows {lacking}");
            Demand(promise.MayWait, $"{key} lacks the rows {lacking}, and no command has said so");
        }
        string gone = string.Join(' ', _kept.Union(_deleted).Except(scene.Folders.Values.SelectMany(rows => rows)));
        Demand(gone.Length == 0, $"no disk has the rows {gone} any more");
    }
}
