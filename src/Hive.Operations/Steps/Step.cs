using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;

namespace Hive.Operations;

/// <summary>One effect of an operation. A step may run twice, because a leader can fail before it has recorded the result.</summary>
/// <param name="Subject">Tells this step from others.</param>
[SuppressMessage("Naming", "CA1716", Justification = "No code in Visual Basic uses this project.")]
public abstract record Step(string Subject)
{
    /// <summary>The nodes whose drones carry the step out. It is interrupted if one of them falls silent.</summary>
    public string[] Nodes => this switch
    {
        CopyFolder copy => [copy.From, copy.To],
        FillFolder fill => [fill.Node],
        RemoveFolder remove => [remove.Node],
        _ => [],
    };

    /// <summary>Fails if another object has taken the name.</summary>
    /// <param name="notes">Null removes an annotation.</param>
    public static Patch Annotate(HiveObject known, params (string Key, string? Value)[] notes) =>
        Annotation(known, new JsonObject { ["uid"] = known.Metadata.Uid }, notes);

    /// <summary>Fails if the object has changed since it was read.</summary>
    public static Patch AnnotateUnchanged(HiveObject known, params (string Key, string? Value)[] notes) =>
        Annotation(known, new JsonObject { ["resourceVersion"] = known.Metadata.ResourceVersion }, notes);

    public static Patch SetSpec<T>(string space, string name, string field, JsonNode value) where T : HiveObject =>
        new(KindOf<T>.Definition, space, name, new JsonObject { ["spec"] = new JsonObject { [field] = value } });

    private static Patch Annotation(HiveObject known, JsonObject metadata, (string Key, string? Value)[] notes)
    {
        metadata["annotations"] = new JsonObject(notes.Select(note => KeyValuePair.Create(note.Key, (JsonNode?)note.Value)));
        return new Patch(KindCatalog.BuiltIn.Of(known), known.Namespace, known.Name, new JsonObject { ["metadata"] = metadata });
    }

    /// <param name="Merge">A JSON merge patch.</param>
    public sealed record Patch(KindDefinition Kind, string Namespace, string Name, JsonObject Merge)
        : Step($"patch {Kind.Plural} {Namespace}/{Name} {Merge.ToJsonString()}");

    public sealed record Create(HiveObject Value) : Step($"create {Value.Kind} {Value.Namespace}/{Value.Name}");

    /// <summary>Succeeds also if the object is gone, or another one has its name.</summary>
    /// <param name="AtOnce">For a pod: the server does not wait for its node.</param>
    public sealed record Delete(HiveObject Value, bool AtOnce = false) : Step($"delete {Value.Kind} {Value.Metadata.Uid}");

    public sealed record Evict(Pod Pod) : Step($"evict {Pod.Metadata.Uid}");

    /// <summary>Succeeds only if the target then has a folder with the digest of the original.</summary>
    /// <param name="Yields">True if a copy that is under way goes first.</param>
    public sealed record CopyFolder(string Folder, string From, string To, long Bytes, bool Yields) : Step($"copy {Folder} to {To}");

    /// <summary>Fills a folder that is missing or empty, wholly or not at all.</summary>
    /// <param name="Claim">Names the folder for the user, as NAMESPACE/NAME.</param>
    public sealed record FillFolder(string Folder, string Node, FileSource Source, string Claim) : Step($"fill {Folder} on {Node}");

    /// <summary>Is refused for a folder that a volume or a pod uses.</summary>
    public sealed record RemoveFolder(string Folder, string Node) : Step($"remove {Folder} from {Node}");

    /// <summary>Succeeds if the machine that runs the operation can read this backup.</summary>
    public sealed record OpenBackup(string Backup) : Step($"open {Backup}");

    /// <summary>Loads the pushed images that no node has.</summary>
    /// <param name="Names">The record names of the wanted images.</param>
    public sealed record RestoreImages(string Backup, IReadOnlyList<string> Names) : Step($"restore the images of {Backup}");

    /// <summary>Carries out the plan of objects that is attached to the operation.</summary>
    public sealed record RestoreObjects() : Step("restore the objects");

    /// <summary>Fills the claims of a namespace that wait for a backup.</summary>
    /// <param name="IsNamed">True if the user has chosen the backup by its id.</param>
    public sealed record LoadClaims(
        string Backup, bool IsNamed, string SavedNamespace, string Namespace, IReadOnlyList<PlannedClaim> Claims)
        : Step($"load the claims of {Namespace}");

    /// <summary>Succeeds if the pods stay ready, by the verdict of <c>--wait</c>.</summary>
    public sealed record AwaitVerdict(IReadOnlyList<Pod> Pods, TimeSpan Timeout) : Step("await the verdict");
}
