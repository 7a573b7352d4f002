using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>The user who writes.</summary>
/// <param name="NodeName">If this is a drone, the name of its node. Otherwise empty.</param>
public record Writer(string Name, IReadOnlyList<string> Groups, string Uid = "", string NodeName = "")
{
    /// <summary>Further facts from the user's credentials.</summary>
    public virtual OrdinalMap<IReadOnlyList<string>> Extra => OrdinalMap<IReadOnlyList<string>>.Empty;
}

/// <summary>
/// Data that a rule has read and that must not change before the commit. An empty name means all
/// objects of the kind in the namespace or cluster.
/// </summary>
/// <param name="IsCount">True if only their number matters, so that updates of them may be ignored.</param>
public readonly record struct Reliance(KindDefinition Kind, string Namespace, string Name, bool IsCount = false);

/// <summary>
/// The body of a request to a sub-resource, if it is not the object itself: a binding, an eviction,
/// a request for a token, or the options of a connection into a pod.
/// </summary>
/// <param name="Operation">A value of <see cref="AdmissionOperation"/>: CREATE, or CONNECT for a connection.</param>
public sealed record RequestDocument(string Operation, string ApiVersion, string Kind, JsonObject Document)
{
    /// <summary>The body of a creation.</summary>
    public static RequestDocument Of(HiveObject created) =>
        new(AdmissionOperation.CREATE, created.ApiVersion, created.Kind, HiveJson.ToNode(created));
}

/// <summary>
/// One attempt of a write during admission. Rules may replace the object, and add conditions and
/// counter changes to the commit.
/// </summary>
/// <param name="old">Null for a creation.</param>
/// <param name="subresource">The sub-resource that is written. Empty for the object itself.</param>
/// <param name="uid">The UID for a created object.</param>
public sealed class AdmissionCall(
    KindDefinition kind, HiveObject? old, HiveObject @new, string subresource, Writer writer, IClusterReader cluster, string uid, Time now)
{
    public KindDefinition Kind { get; } = kind;

    /// <summary>Null for a creation.</summary>
    public HiveObject? Old { get; } = old;

    public HiveObject New { get; set; } = @new;

    /// <summary>The object as the writer has sent it, before any default and any rule.</summary>
    public HiveObject Submitted { get; } = @new;

    /// <summary>True for server-side apply.</summary>
    public bool Applies { get; init; }

    public string Subresource { get; } = subresource;

    public Writer Writer { get; } = writer;

    /// <summary>The state on which the decision is based.</summary>
    public IClusterReader Cluster { get; } = cluster;

    public string Uid { get; } = uid;

    public Time Now { get; } = now;

    public bool IsCreate => Old is null;

    /// <summary>True if the object is to be deleted; <see cref="New"/> is then its current state.</summary>
    public bool IsDelete { get; init; }

    /// <summary>
    /// The document that webhooks and policies see instead of the object. Null: they see the object.
    /// </summary>
    public RequestDocument? Body { get; init; }

    /// <summary>True for the <c>scale</c> sub-resource: webhooks and policies see a Scale instead of the object.</summary>
    public bool IsScale => Subresource == "scale";

    /// <summary>
    /// Webhooks and policies have already judged this request in another form, and are not called
    /// again.
    /// </summary>
    public bool IsShown { get; init; }

    /// <summary>
    /// True if the object has passed <see cref="AdmissionChain.Admit"/> in a controller's plan. It then
    /// has the changes of the mutating policies that need no <see cref="Rights"/>.
    /// </summary>
    public bool IsPlanned { get; init; }

    /// <summary>True if nothing will be stored.</summary>
    public bool DryRun { get; set; }

    /// <summary>The options of the request that webhooks and policies see, besides the dry run. Null for none.</summary>
    public JsonObject? Options { get; init; }

    /// <summary>True if the server has made the object's name from its generateName.</summary>
    public bool HasGeneratedName { get; set; }

    /// <summary>Number of requests to webhooks so far.</summary>
    internal int WebhookOrders { get; set; }

    /// <summary>A value of <see cref="AdmissionOperation"/>.</summary>
    public string Operation => Body is not null ? Body.Operation : IsDelete ? AdmissionOperation.DELETE
        : IsCreate ? AdmissionOperation.CREATE : AdmissionOperation.UPDATE;

    public List<Reliance> Reliances { get; } = [];

    /// <summary>Warnings for the writer of an accepted object.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>
    /// Answers the expressions that use <c>authorizer</c>. Null while a controller plans a write: such
    /// policies and webhooks then wait until the API server reviews the write.
    /// </summary>
    public AccessCheck? Rights { get; set; }

    /// <summary>True if a policy was left out, because the call has no <see cref="Rights"/>.</summary>
    internal bool AwaitsRights { get; set; }

    /// <summary>How often mutating policies have run for this call.</summary>
    public int PolicyRuns { get; internal set; }

    /// <summary>Annotations for the audit log.</summary>
    public SortedDictionary<string, string> Annotations { get; } = new(StringComparer.Ordinal);

    /// <summary>Hidden counters (<see cref="HiddenKeys"/>) that the commit changes.</summary>
    public List<string> Bumps { get; } = [];

    private readonly List<(HiveObject Item, string ApiVersion, HiveObject Form)> _forms = [];

    /// <summary>Keeps an object of this call in another version of its resource, as a conversion webhook made it.</summary>
    public void AddForm(HiveObject item, KindDefinition version, HiveObject form) => _forms.Add((item, version.ApiVersion, form));

    /// <summary>An object of this call in another version; null when a conversion webhook must make it first.</summary>
    public HiveObject? FindForm(HiveObject item, KindDefinition version)
    {
        if (version.ApiVersion == Kind.ApiVersion) return item;
        if (Kind is CustomKind { Conversion: not null })
        {
            return _forms.Find(form => ReferenceEquals(form.Item, item) && form.ApiVersion == version.ApiVersion).Form;
        }
        return version.ReadStored(Kind.WriteStored(item)) is { Ok: true } read ? read.Value with { Metadata = item.Metadata } : item;
    }

    /// <summary>
    /// The write takes effect only if this object is not changed, created or deleted before the
    /// commit.
    /// </summary>
    public void RelyOn<T>(string ns, string name) where T : HiveObject => Reliances.Add(new Reliance(KindOf<T>.Definition, ns, name));

    /// <summary>The write takes effect only if no object of the kind is written before the commit.</summary>
    public void RelyOnAll<T>(string ns = "") where T : HiveObject => RelyOnAll(KindOf<T>.Definition, ns);

    /// <inheritdoc cref="RelyOnAll{T}(string)"/>
    public void RelyOnAll(KindDefinition kind, string ns) => Reliances.Add(new Reliance(kind, ns, ""));
}

/// <summary>
/// An admission rule. It runs for every create and update, after defaults are set and before
/// validation. A check runs after validation, and also for deletions.
/// </summary>
public interface IAdmissionRule
{
    /// <summary>
    /// Returns null if the write is allowed; <see cref="AdmissionCall.New"/> is then the result.
    /// Otherwise returns the error for the writer.
    /// </summary>
    Status? Admit(AdmissionCall call);
}
