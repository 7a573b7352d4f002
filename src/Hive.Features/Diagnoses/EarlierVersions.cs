using Hive.Api.History;
using Hive.Objects;
using Hive.Primitives;
using Hive.Timeline;

namespace Hive.Features.Diagnoses;

/// <summary>Reads from the timeline what an object was before a change. It does not check rights.</summary>
internal sealed class EarlierVersions(TimelineKeeper? keeper, StorageCodec codec)
{
    /// <summary>Returns null for a custom resource, and if the version is not kept or cannot be read.</summary>
    public HiveObject? Before(TimelineEntry entry, WorkBudget budget)
    {
        if (keeper is null || entry.Subject is not { } name) return null;
        Position next = Position.OfChange(entry.Revision + 1, 0, 0);
        Slot? slot = keeper.Store.Look(index => index.Before(next, TimelineQuery.Of(name)).FirstOrDefault(one => one.IsVersion));
        if (slot?.Revision != entry.Revision || keeper.Store.Read(slot)?.Before is not { } stored) return null;
        budget.Charge(stored.Value.Length / WorkBudget.BytesPerStep);
        if (!KindCatalog.BuiltIn.TryFindStored(slot.Family.QualifiedResource, out KindDefinition? kind)) return null;
        if (codec.Keys.Decrypt(stored.Key.Span, stored.Value, out _) is not { } plain) return null;
        return kind.ReadStored(plain) is { Ok: true } read ? read.Value with { ApiVersion = kind.ApiVersion, Kind = kind.Kind } : null;
    }
}
