using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>Shows the object of a write to a mutating webhook or policy, and takes the changed one back.</summary>
public sealed class ObjectChange
{
    private readonly AdmissionCall _call;
    private readonly string _author;

    /// <param name="author">The webhook or policy, for errors.</param>
    internal ObjectChange(AdmissionCall call, KindDefinition version, string author)
    {
        (_call, Version, _author) = (call, version, author);
        Shown = AdmissionRequests.ObjectOf(call, version, IsUnstored);
    }

    /// <summary>The version in which the object is shown.</summary>
    public KindDefinition Version { get; }

    /// <summary>True if the object was changed.</summary>
    public bool IsMade { get; private set; }

    /// <summary>The changed object, if a conversion webhook must convert it back for <see cref="Accept"/>.</summary>
    public HiveObject? Foreign { get; private set; }

    /// <summary>Null for a deletion.</summary>
    internal JsonObject? Shown { get; }

    internal bool IsUnstored => _call is { IsCreate: true, Body: null };

    internal TypeSchema Schema => _call.IsScale ? TypeSchema.Of(typeof(Scale)) : Version.Schema;

    /// <summary>Puts a changed object into the write.</summary>
    public void Accept(HiveObject changed) => _call.New = _call.Kind.WithDefaults(changed);

    /// <summary>Takes the changed document. Returns null if the write may continue.</summary>
    internal Status? Take(JsonObject document)
    {
        if (JsonNode.DeepEquals(document, Shown)) return null;
        Invariant.Check(_call.Body is null, "the body of a sub-resource is never changed");
        Decoded<object> read = HiveJson.Read(Schema, HiveJson.WriteNode(document));
        if (!read.Ok) return AdmissionErrors.Internal(read.Error);
        IsMade = true;
        if (read.Value is not Scale scale) return Take((HiveObject)read.Value);
        Accept(_call.Kind.WithReplicas(_call.New, scale.Spec.Replicas));
        return null;
    }

    private Status? Take(HiveObject item)
    {
        string space = _call.New.Metadata.Namespace;
        if (space.Length > 0 && item.Metadata.Namespace.Length > 0 && item.Metadata.Namespace != space)
        {
            string message = $"{_author} changed the namespace of the object";
            return new Status { Outcome = "Failure", Code = 400, Reason = StatusReason.BadRequest, Message = message };
        }
        item = item with { Metadata = item.Metadata with { Namespace = space } };
        item = IsUnstored ? UnstoredForm.Restore(_call, item) : item with { Metadata = item.Metadata with { ResourceVersion = "" } };
        if (Version.ApiVersion == _call.Kind.ApiVersion) Accept(item);
        else if (_call.Kind is CustomKind { Conversion: not null }) Foreign = item;
        else Accept(InVersionOfRequest(item));
        return null;
    }

    private HiveObject InVersionOfRequest(HiveObject item) =>
        _call.Kind.ReadStored(Version.WriteStored(item)) is { Ok: true } back ? back.Value with { Metadata = item.Metadata } : item;
}
