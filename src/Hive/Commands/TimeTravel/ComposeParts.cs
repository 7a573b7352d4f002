using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Timeline;
using Hive.Transfer.Copying;
using Hive.Transfer.Reading;

namespace Hive.Commands.TimeTravel;

/// <summary>The objects that a Compose apply writes for one service beside its workload. Claims are not among them.</summary>
internal sealed class ComposeParts(SavedObject workload)
{
    private static readonly KindDefinition[] Network =
        [KindOf<Service>.Definition, KindOf<NetworkPolicy>.Definition, KindOf<Ingress>.Definition];

    private static readonly KindDefinition[] Files = [KindOf<Secret>.Definition, KindOf<ConfigMap>.Definition];

    private static readonly string[] Labels = [ComposeNames.ProjectLabel, ComposeNames.ServiceLabel];

    public SavedObject Workload => workload;

    public static bool MayBeWorkload(ApiResource kind) =>
        kind is { Group: "apps", Kind: "Deployment" or "DaemonSet" } or { Group: "batch", Kind: "Job" };

    /// <summary>Returns null unless the workload is that of a Compose service.</summary>
    public static ComposeParts? Of(SavedObject workload) =>
        Labels.All(label => workload.Label(label) is not null) ? new(workload) : null;

    public static bool IsFile(SavedObject part) => Files.Any(kind => kind.Kind == part.Type);

    public static bool IsOfParts(ApiResource resource) => Network.Concat(Files).Any(kind => IsKind(resource, kind));

    /// <summary>The lasting addresses are left out. Callers have them, so they must stay when an older version returns.</summary>
    public bool Contains(SavedObject item) =>
        !item.Owners.Any()
        && Labels.All(label => item.Label(label) == workload.Label(label))
        && item.Annotation(LastingAddress.AllPortsAnnotation) is null;

    /// <summary>Reads the writes of present and deleted parts. A new file changes the workload too, so files are left out.</summary>
    public async Task<List<PastWrite>> ReadWritesAsync(CommandContext context, CancellationToken cancellation)
    {
        var writes = new List<PastWrite>();
        foreach (KindDefinition kind in Network)
        {
            PastWrite[] ofKind = await PastWrite.ReadAsync(context, PastWrite.NameOf(kind, workload.Namespace, ""), cancellation);
            foreach (IGrouping<ObjectName, PastWrite> ofObject in ofKind.GroupBy(write => write.Subject))
            {
                SavedObject? last = await ReadLastAsync(context, ofObject.First(), cancellation);
                if (last is not null && Contains(last)) writes.AddRange(ofObject);
            }
        }
        return writes;
    }

    /// <summary>Reads an object as it is now, or as it was before its deletion.</summary>
    private static async Task<SavedObject?> ReadLastAsync(CommandContext context, PastWrite newest, CancellationToken cancellation)
    {
        if (newest.Type == EntryType.Deleted) return await newest.ReadBeforeAsync(context, cancellation);
        ApiAnswer answer = await context.Client.GetAsync(newest.Subject.Path, cancellation);
        return answer.Code is 403 or 404 ? null : new SavedObject(RefusalException.Demand(answer));
    }

    private static bool IsKind(ApiResource resource, KindDefinition kind) => resource.Group == kind.Group && resource.Kind == kind.Kind;
}
