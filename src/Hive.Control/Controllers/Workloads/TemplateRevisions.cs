using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// The history of an owner's pod template, stored as ControllerRevision objects. Their data is a
/// patch for the owner, which <c>kubectl rollout undo</c> applies.
/// </summary>
public sealed class TemplateRevisions
{
    /// <summary>Label on a pod that names the revision from which it was created.</summary>
    public const string HashLabel = "controller-revision-hash";

    /// <summary>Kubernetes gives the revisions of a StatefulSet this label instead.</summary>
    private const string StatefulHashLabel = "controller.kubernetes.io/hash";
    private const int HashLength = 10;
    private readonly PlanBuilder _plan;
    private readonly List<Stored<ControllerRevision>> _old;

    private TemplateRevisions(PlanBuilder plan, List<Stored<ControllerRevision>> old, string latest, string hash)
    {
        _plan = plan;
        _old = old;
        Latest = latest;
        Hash = hash;
    }

    /// <summary>The name of the revision with the current template.</summary>
    public string Latest { get; }

    /// <summary>
    /// The hash of the current template, from the label of its revision. A copy of the revision
    /// with another name has the same hash.
    /// </summary>
    public string Hash { get; }

    /// <summary>
    /// Adopts the revisions that match the selector and have no controller. True if there are some.
    /// The owner must then decide nothing else, because one of them may have its present template.
    /// </summary>
    public static bool Adopt(IView view, PlanBuilder plan, Stored owner, LabelSelector? selector)
    {
        foreach (var orphan in view.Orphans<ControllerRevision>(owner.Key.Namespace, Selector.Of(selector)))
        {
            if (!orphan.IsTerminating && !plan.IsFull) plan.Replace(orphan, Ownership.Adopted(orphan.Value, owner.Object!));
        }
        if (plan.Count > 0) plan.Pin(owner.Key);
        return plan.Count > 0;
    }

    /// <summary>Ensures that the current template is the newest revision.</summary>
    public static TemplateRevisions Follow(IView view, PlanBuilder plan, Stored owner, PodTemplateSpec template)
    {
        var data = DataOf(template);
        var all = view.OwnedBy<ControllerRevision>(owner.Uid)
            .Where(revision => !revision.IsTerminating && Ownership.IsControlledBy(revision.Value, owner.Uid))
            .OrderBy(revision => revision.Value.Revision).ToList();
        long highest = all.Count == 0 ? 0 : all[^1].Value.Revision;
        var same = all.FindLast(revision => revision.Value.Data == data)
            ?? all.FindLast(revision => TemplateOf(revision) is { } old && PodTemplates.GiveSamePods(old, template));
        if (same is null)
        {
            string name = Create(view, plan, owner, template, data, highest + 1);
            return new TemplateRevisions(plan, all, name, HashOf(name));
        }
        all.Remove(same);
        // The owner has returned to an older template, which becomes the newest again.
        if (same.Value.Revision < highest) plan.Replace(same, same.Value with { Revision = highest + 1 });
        return new TemplateRevisions(plan, all, same.Key.Name, HashOf(same));
    }

    /// <summary>The template of an older revision. Null if there is no such revision.</summary>
    public PodTemplateSpec? Find(string revision) => TemplateOf(_old.Find(old => old.Key.Name == revision));

    internal static PodTemplateSpec? TemplateOf(Stored<ControllerRevision>? found)
    {
        if (found?.Value.Data is not { IsEmpty: false } data) return null;
        // Users can also write revisions, so the data may be invalid.
        using var document = JsonDocument.Parse(data.Utf8, new JsonDocumentOptions { MaxDepth = ObjectLimits.StoredDepth });
        if (Member(Member(document.RootElement, "spec"), "template") is not { ValueKind: JsonValueKind.Object } template) return null;
        return HiveJson.Read<PodTemplateSpec>(Encoding.UTF8.GetBytes(template.GetRawText())) is { Ok: true } read ? read.Value : null;
    }

    private static JsonElement? Member(JsonElement? element, string name) =>
        element is { ValueKind: JsonValueKind.Object } map && map.TryGetProperty(name, out var value) ? value : null;

    /// <summary>
    /// Deletes the oldest revisions above the limit. Revisions in use are kept.
    /// A negative limit keeps all.
    /// </summary>
    /// <param name="countsUsed">Whether older revisions that are in use count towards the limit.</param>
    public void Forget(int limit, IReadOnlySet<string> inUse, bool countsUsed = false)
    {
        if (limit < 0) return;
        var unused = _old.Where(revision => !inUse.Contains(revision.Key.Name) && !inUse.Contains(HashOf(revision))).ToList();
        foreach (var revision in unused.Take((countsUsed ? _old : unused).Count - limit)) _plan.Try(() => _plan.Delete(revision));
    }

    /// <summary>Wakes the owner of a changed revision, or all that might adopt it.</summary>
    public static Watch WakeOwner<T>() where T : HiveObject => new(Resources.ControllerRevisions, static (in change, view, wake) =>
    {
        var kind = KindCatalog.BuiltIn.Of<T>();
        foreach (var revision in new[] { change.Was<ControllerRevision>(), change.Is<ControllerRevision>() }.OfType<ControllerRevision>())
        {
            if (OwnerFacts.ControllerOf(revision) is not { } owner)
            {
                foreach (var set in view.All<T>(revision.Namespace)) wake.Add(set.Key);
            }
            else if (owner.Kind == kind.Kind) wake.Add(new ObjectKey(kind.QualifiedResource, revision.Namespace, owner.Name));
        }
    });

    private static string Create(IView view, PlanBuilder plan, Stored owner, PodTemplateSpec template, RawJson data, long number)
    {
        string text = data.ToString();
        for (ulong attempt = 0; ; attempt++)
        {
            string name = $"{owner.Key.Name}-{StableHash.Suffix(StableHash.Of(text, attempt), HashLength)}";
            // A deleted owner with the same name may have left a revision.
            if (view.Find<ControllerRevision>(owner.Key.Namespace, name) is not null) continue;
            plan.Create(new ControllerRevision
            {
                Metadata = new ObjectMeta
                {
                    Name = name,
                    Namespace = owner.Key.Namespace,
                    Labels = template.Metadata.Labels.With(owner.Object is StatefulSet ? StatefulHashLabel : HashLabel, HashOf(name)),
                    // `kubectl rollout history` shows the cause of a change from them.
                    Annotations = owner.Metadata.Annotations,
                    OwnerReferences = [Ownership.By(owner.Object!)],
                },
                Data = data,
                Revision = number,
            });
            return name;
        }
    }

    private static string HashOf(Stored<ControllerRevision> revision) =>
        revision.Metadata.Labels.Get(HashLabel) ?? revision.Metadata.Labels.Get(StatefulHashLabel) ?? HashOf(revision.Key.Name);

    private static string HashOf(string name) => name[(name.LastIndexOf('-') + 1)..];

    /// <summary>kubectl finds the current revision by comparing these bytes with its own.</summary>
    private static RawJson DataOf(PodTemplateSpec template)
    {
        var node = HiveJson.ToNode(template);
        node["$patch"] = "replace";
        return new RawJson(Encoding.UTF8.GetBytes(GoJson.Write(new JsonObject { ["spec"] = new JsonObject { ["template"] = node } })));
    }
}
