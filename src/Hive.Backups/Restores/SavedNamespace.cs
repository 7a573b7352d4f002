using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Store;

namespace Hive.Backups.Restores;

/// <summary>The objects that the restore of one namespace takes from a saved state. Pure.</summary>
internal static class SavedNamespace
{
    /// <summary>The namespace, its objects, and the volumes of its claims whose data is not in the backup.</summary>
    public static IEnumerable<JsonObject> ObjectsOf(string space, SavedState state, RestoredClaim[] claims)
    {
        Namespace saved = state.Find<Namespace>("", space)
            ?? throw new UsageException($"this backup has no namespace {space}; --backup chooses another one from `hive backup list`");
        if (saved.Metadata.DeletionTimestamp is not null)
        {
            throw new UsageException($"{space} was being deleted at the time of this backup; --backup chooses an earlier one. "
                + "`hive backup restore claim` loads any copy that this one still has");
        }
        yield return HiveJson.ToNode(saved);
        foreach (KeyValue pair in state.Pairs(RegistryKeys.Root))
        {
            if (!RegistryKeys.TryParse(Encoding.UTF8.GetString(pair.Key.Span), out RegistryKey? parsed) || parsed is not { } key
                || key.Namespace != space)
            {
                continue;
            }
            if (!KindCatalog.BuiltIn.TryFindStored(key.Resource, out KindDefinition? kind))
            {
                yield return Custom(key, pair);
                continue;
            }
            HiveObject value = state.Read(kind, pair);
            if (value is PersistentVolumeClaim claim)
            {
                RestoredClaim restored = claims.First(one => one.Claim.Name == claim.Name);
                if (restored.Volume is { } volume) yield return HiveJson.ToNode(volume);
                value = restored.Claim;
            }
            yield return HiveJson.ToNode(value);
        }
    }

    /// <summary>The store has a custom resource as the JSON of one of its versions.</summary>
    private static JsonObject Custom(RegistryKey key, KeyValue pair)
    {
        try
        {
            return HiveJson.ParseNode(pair.Value.Span) as JsonObject ?? throw new JsonException("it is no object");
        }
        catch (JsonException damaged)
        {
            throw new BackupException($"{key} cannot be read: {damaged.Message}");
        }
    }
}
