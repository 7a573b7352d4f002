using System.Text;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>Selects the objects for a list, a watch or the deletion of a collection.</summary>
public sealed class Selection(LabelQuery labels, FieldQuery fields, string name)
{
    /// <summary>The required label values as they are in JSON. Most objects of a large list do not contain them.</summary>
    private readonly byte[][] _required = [.. labels.Requirements
        .Where(label => label.Operator == LabelOperator.Equals && label.Values[0].Length > 0)
        .Select(label => Encoding.UTF8.GetBytes($"\"{label.Values[0]}\""))];

    /// <summary>True if it selects all objects.</summary>
    public bool IsEverything => labels.MatchesEverything && fields.MatchesEverything && name.Length == 0;

    /// <summary>The only name that can match. Null if there may be several.</summary>
    public string? ExactName => name.Length > 0 ? name : fields.ExactName;

    /// <summary>The only node whose pods can match. Null if there may be several.</summary>
    public string? ExactNode => fields.Requirements
        .FirstOrDefault(one => one is { Field: "spec.nodeName", Negated: false, Value.Length: > 0 })?.Value;

    public bool Matches(HiveObject value) =>
        (name.Length == 0 || value.Metadata.Name == name) && labels.Matches(value.Metadata.Labels) && fields.Matches(value);

    /// <summary>
    /// False if the stored object certainly does not match. Much cheaper than <see cref="Matches"/>, because the object is not decoded.
    /// </summary>
    public bool MayMatch(ReadOnlySpan<byte> stored)
    {
        // An encrypted object is no JSON, and a client of the etcd API may have written a value with escapes.
        if (_required.Length == 0 || stored.IsEmpty || stored[0] != (byte)'{') return true;
        foreach (byte[] text in _required)
        {
            // No other escape stands for a character of a label value.
            if (stored.IndexOf(text) < 0) return stored.IndexOf("\\u"u8) >= 0;
        }
        return true;
    }

    /// <param name="name">The name in the path, for the old form of a watch. Otherwise empty.</param>
    public static Outcome<Selection> Read(KindDefinition kind, QueryParameters query, string name)
    {
        if (!LabelQuery.TryParse(query.Text("labelSelector"), out LabelQuery? labels, out string error))
        {
            return StatusErrors.BadRequest(error);
        }
        if (!FieldQuery.TryParse(query.Text("fieldSelector"), kind, out FieldQuery? fields, out error))
        {
            return StatusErrors.BadRequest(error);
        }
        if (name.Length > 0 && !fields.MatchesEverything && fields.ExactName != name)
        {
            return StatusErrors.BadRequest("fieldSelector metadata.name doesn't match requested name");
        }
        return new Selection(labels, fields, name);
    }
}
