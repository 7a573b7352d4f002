using System.Globalization;
using System.Text;

namespace Hive.Objects;

/// <summary>
/// A deleted volume of the class <c>local</c> whose folder is still kept. It is stored as a ConfigMap,
/// which queens of all releases can hold. No folder is removed without such a record.
/// </summary>
public sealed record DeletedVolume(ConfigMap Record)
{
    public const string Namespace = "kube-system", Prefix = "deleted-volume-", Label = "hive.io/deleted-volume";
    private const string VolumeKey = "volume", FolderKey = "folder", NodeKey = "node";
    private const string KeptKey = "keptSeconds", CountedKey = "countedAt", ExpiredKey = "expired", PausedKey = "awaitsNode";

    public string Folder => Record.Data.Get(FolderKey) ?? "";

    public string Node => Record.Data.Get(NodeKey) ?? "";

    /// <summary>How long the cluster has run since the deletion, at least. No wall clock has a part in this.</summary>
    public long KeptSeconds => long.TryParse(Record.Data.Get(KeptKey), NumberStyles.None, CultureInfo.InvariantCulture, out long kept)
        ? kept
        : 0;

    /// <summary>True once the folder may be removed. It cannot be brought back then.</summary>
    public bool IsExpired => Record.Data.Get(ExpiredKey) == "true";

    /// <summary>True while its time stands still, because its files cannot be reached.</summary>
    public bool IsPaused => Record.Data.Get(PausedKey) == "true";

    /// <summary>Null if the ConfigMap is no such record.</summary>
    public static DeletedVolume? Of(ConfigMap map) =>
        map.Namespace == Namespace && map.Name.StartsWith(Prefix, StringComparison.Ordinal) && map.Metadata.Labels.ContainsKey(Label)
        && new DeletedVolume(map) is { Node.Length: > 0 } deleted && LocalStorage.IsFolderName(deleted.Folder)
            ? deleted
            : null;

    public static string NameFor(PersistentVolume volume) => Prefix + volume.Metadata.Uid;

    /// <summary>Null if the volume names no single node.</summary>
    public static ConfigMap? RecordFor(PersistentVolume volume, Time now)
    {
        if (LocalStorage.NodeOf(volume) is not { } node || LocalStorage.FolderOf(volume) is not { } folder) return null;
        StringMap notes = StringMap.Of((VolumeAnnotations.ProvisionedBy, LocalStorage.Provisioner));
        if (volume.Metadata.Annotations.Get(LocalStorage.UsedAnnotation) is { } mark) notes = notes.With(LocalStorage.UsedAnnotation, mark);
        if (volume.Metadata.Annotations.Get(StandbyStorage.Annotation) is { } record) notes = notes.With(StandbyStorage.Annotation, record);
        var kept = new PersistentVolume
        {
            Metadata = new ObjectMeta { Name = volume.Name, Labels = volume.Metadata.Labels, Annotations = notes },
            Spec = volume.Spec,
        };
        return new DeletedVolume(new ConfigMap
        {
            Metadata = new ObjectMeta { Namespace = Namespace, Name = NameFor(volume), Labels = StringMap.Of((Label, "true")) },
            Data = StringMap.Of((VolumeKey, Encoding.UTF8.GetString(HiveJson.Write(kept))), (FolderKey, folder), (NodeKey, node)),
        }).Counted(0, now);
    }

    /// <summary>The volume as it was. Null if a user has damaged the record.</summary>
    public PersistentVolume? ReadVolume() =>
        HiveJson.Read<PersistentVolume>(Encoding.UTF8.GetBytes(Record.Data.Get(VolumeKey) ?? "")).Value;

    /// <summary>When it expires if the cluster runs until then, and the clocks are right. Only for display.</summary>
    public Time? Expiry(long keepSeconds) => !IsPaused && Time.TryParse(Record.Data.Get(CountedKey) ?? "", out Time counted)
        ? counted.AddSeconds(Math.Max(0, keepSeconds - KeptSeconds))
        : null;

    public ConfigMap Counted(long keptSeconds, Time now) => Record with
    {
        Data = Record.Data.Without(PausedKey)
            .With(KeptKey, keptSeconds.ToString(CultureInfo.InvariantCulture))
            .With(CountedKey, now.ToString()),
    };

    public ConfigMap Paused() => Record with { Data = Record.Data.With(PausedKey, "true") };

    public ConfigMap Expired() => Record with { Data = Record.Data.With(ExpiredKey, "true") };
}
