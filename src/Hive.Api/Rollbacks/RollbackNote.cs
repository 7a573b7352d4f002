using System.Globalization;
using Hive.Api.Storage;
using Hive.Histories;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Rollbacks;

/// <summary>
/// Stores <see cref="RollbackFacts"/> as a ConfigMap. The owner reads the whole lists there, and ends
/// the trouble by deleting it. A note of another epoch counts as absent.
/// </summary>
internal static class RollbackNote
{
    public const int MostNames = 500;

    private const string EpochKey = "epoch", KeptKey = "keptUntil", SeenKey = "seenUntil", NodesKey = "nodes", PodsKey = "stoppedPods";

    public static Stored<ConfigMap>? FindStored(ObjectStorage storage, StoreSnapshot at) =>
        storage.Find<ConfigMap>(at, RollbackFacts.Namespace, RollbackFacts.Name);

    public static RollbackFacts? Find(ObjectStorage storage, StoreSnapshot at, ClusterEpoch epoch)
    {
        if (FindStored(storage, at)?.Value.Data is not { } data || data.Get(EpochKey) != TextOf(epoch)) return null;
        return new RollbackFacts(TimeOf(data.Get(KeptKey)), TimeOf(data.Get(SeenKey)), Lines(data.Get(NodesKey)), Lines(data.Get(PodsKey)));
    }

    /// <summary>Adds the report of one more drone. The first known moment of the rollback stays.</summary>
    public static RollbackFacts Merge(RollbackFacts? known, RollbackFacts news) => new(
        known?.KeptUntil ?? news.KeptUntil,
        known?.SeenUntil?.UnixSeconds > (news.SeenUntil?.UnixSeconds ?? 0) ? known.SeenUntil : news.SeenUntil,
        Join(known?.Nodes, news.Nodes),
        Join(known?.StoppedPods, news.StoppedPods));

    public static StringMap DataOf(RollbackFacts facts, ClusterEpoch epoch) => StringMap.Of(
        (EpochKey, TextOf(epoch)),
        (KeptKey, facts.KeptUntil?.ToString() ?? ""),
        (SeenKey, facts.SeenUntil?.ToString() ?? ""),
        (NodesKey, string.Join('\n', facts.Nodes)),
        (PodsKey, string.Join('\n', facts.StoppedPods)));

    private static string[] Join(IReadOnlyList<string>? known, IReadOnlyList<string> more) =>
        [.. (known ?? []).Union(more).Take(MostNames)];

    private static string TextOf(ClusterEpoch epoch) => epoch.Value.ToString(CultureInfo.InvariantCulture);

    private static Time? TimeOf(string? text) => Time.TryParse(text ?? "", out Time time) ? time : null;

    private static string[] Lines(string? text) => text?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];
}
