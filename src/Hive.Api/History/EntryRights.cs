using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>Decides which entries of the timeline one caller may see. One request uses one instance.</summary>
internal sealed class EntryRights(Authorizer authorizer, Caller user, StoreSnapshot now)
{
    private readonly Dictionary<AccessRequest, long> _oldest = [];

    /// <summary>Elections are for those who may ask for the queens' state.</summary>
    public bool SeesQueens => OldestFor(AccessRequest.ForPath("get", "/hive/v1/queens")) == 0;

    private bool SeesSettings => OldestFor(AccessRequest.ForPath("get", ClusterSettings.Route)) == 0;

    public bool Allows(Slot slot) => slot.Family.Prefix.Length == 0
        ? SeesOwnEntry(isOfSettings: slot.Type == RecordType.Changed)
        : Allows(slot.Family.Group, slot.Family.Resource, slot.Family.Namespace, slot.Name, slot.Revision);

    /// <summary>True if the access is allowed in the state of this revision.</summary>
    public bool Allows(AccessRequest access, long revision) => revision >= OldestFor(access);

    /// <summary>The entry as the caller may see it. Null if the caller may not read its object.</summary>
    public TimelineEntry? Shown(TimelineEntry entry) => entry.Subject is not { } subject
        ? (SeesOwnEntry(isOfSettings: entry.Type == EntryType.Changed) ? entry : null)
        : Allows(subject.Group, subject.Resource, subject.Namespace, subject.Name, entry.Revision) ? WithAllowedLines(entry)
        : null;

    /// <summary>The lines of a crash are part of the pod's log.</summary>
    public TimelineEntry WithAllowedLines(TimelineEntry entry) => entry is { Lines.Count: > 0, Subject: { } pod }
        && entry.Revision < OldestFor(new AccessRequest("get", "", "pods", "log", pod.Namespace, pod.Name))
            ? entry with { Lines = [] }
            : entry;

    private bool SeesOwnEntry(bool isOfSettings) => SeesQueens && (!isOfSettings || SeesSettings);

    private bool Allows(string group, string resource, string space, string name, long revision)
    {
        if (revision >= OldestFor(new AccessRequest("list", group, resource, "", space, ""))) return true;
        // A binding in a namespace also applies to the Namespace object itself.
        if (group.Length == 0 && resource == "namespaces") space = name;
        return revision >= OldestFor(new AccessRequest("get", group, resource, "", space, name));
    }

    /// <summary>The oldest revision at which the access is allowed. See <see cref="Http.IPermit.OldestRevision"/>.</summary>
    private long OldestFor(AccessRequest access)
    {
        if (user.IsSuperuser) return 0;
        if (_oldest.TryGetValue(access, out long known)) return known;
        long oldest = !authorizer.Decide(user, access).Allowed ? long.MaxValue
            : access.Namespace.Length == 0 || authorizer.Decide(user, access with { Namespace = "" }).Allowed ? 0
            : now.Get(KeySpace.Bytes(ObjectStorage.KeyOf(KindOf<Namespace>.Definition, "", access.Namespace)))?.CreateRevision.Value
                ?? long.MaxValue;
        return _oldest[access] = oldest;
    }
}
