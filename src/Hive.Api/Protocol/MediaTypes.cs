using Hive.Objects.Contracts;

namespace Hive.Api.Protocol;

/// <summary>The format of a body.</summary>
public enum WireFormat : byte { Json, Yaml, Protobuf }

/// <summary>The form in which an object is returned.</summary>
public enum ObjectShape : byte { Full, Table, PartialMetadata, NodeOutline }

/// <summary>One alternative of an Accept header.</summary>
/// <param name="Beta">True if the v1beta1 version of a table or of partial metadata was requested.</param>
public readonly record struct MediaChoice(WireFormat Format, ObjectShape Shape = ObjectShape.Full, bool Beta = false)
{
    public string ContentType => Format switch
    {
        WireFormat.Yaml => MediaTypes.Yaml,
        WireFormat.Protobuf => MediaTypes.Protobuf,
        _ => MediaTypes.Json,
    };

    public string MetaVersion => Beta ? "meta.k8s.io/v1beta1" : "meta.k8s.io/v1";
}

/// <summary>Media types of the API server, and the selection from an Accept header.</summary>
public static class MediaTypes
{
    public const string Json = "application/json";
    public const string Yaml = "application/yaml";
    public const string Protobuf = "application/vnd.kubernetes.protobuf";
    public const string ProtobufWatch = "application/vnd.kubernetes.protobuf;stream=watch";
    public const string JsonPatch = "application/json-patch+json";
    public const string MergePatch = "application/merge-patch+json";
    public const string StrategicPatch = "application/strategic-merge-patch+json";
    public const string ApplyPatch = "application/apply-patch+yaml";
    public const string AggregatedV2 = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
    public const string AggregatedV2Beta1 = "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList";

    /// <summary>The media type without parameters, in lower case.</summary>
    public static string Bare(string value)
    {
        int end = value.IndexOf(';', StringComparison.Ordinal);
        return (end < 0 ? value : value[..end]).Trim().ToLowerInvariant();
    }

    /// <summary>
    /// Format of a request body. Null if it is not supported. Without a Content-Type, it is JSON.
    /// </summary>
    public static WireFormat? BodyFormat(string? contentType) => Bare(contentType ?? "") switch
    {
        "" or Json => WireFormat.Json,
        Yaml or "application/x-yaml" or "text/yaml" => WireFormat.Yaml,
        Protobuf => WireFormat.Protobuf,
        _ => null,
    };

    /// <summary>Selects the first supported alternative, by quality and then by order.</summary>
    /// <param name="whole">True if the response is not a stored object, so that tables and partial
    /// metadata are not available.</param>
    /// <param name="outline">True for a list or watch of nodes.</param>
    public static Outcome<MediaChoice> Choose(string accept, bool watch, bool whole = false, bool protobuf = true, bool outline = false)
    {
        if (accept.Length == 0) return new MediaChoice(WireFormat.Json);
        bool knownType = false;
        foreach (string alternative in ByQuality(accept))
        {
            if (FormatOf(Bare(alternative)) is not { } format) continue;
            knownType = true;
            if (watch && format == WireFormat.Yaml) continue;
            if (ShapeOf(alternative) is not { } shape || (whole && shape.Shape != ObjectShape.Full)) continue;
            if (shape.Shape == ObjectShape.NodeOutline && (!outline || format == WireFormat.Protobuf)) continue;
            if (format == WireFormat.Protobuf && (shape.Shape == ObjectShape.Table || (shape.Shape == ObjectShape.Full && !protobuf)))
            {
                continue;
            }
            return new MediaChoice(format, shape.Shape, shape.Beta);
        }
        if (watch && knownType) return StatusErrors.NotAcceptableWatch;
        return knownType ? StatusErrors.NotAcceptableShape : StatusErrors.NotAcceptable;
    }

    /// <summary>The format for errors. Never fails because of the Accept header.</summary>
    public static WireFormat FormatForErrors(string accept)
    {
        foreach (string alternative in ByQuality(accept))
        {
            if (FormatOf(Bare(alternative)) is { } format) return format;
        }
        return WireFormat.Json;
    }

    /// <summary>
    /// The preferred aggregated discovery format: "v2", "v2beta1" or null. Null if plain JSON is
    /// preferred.
    /// </summary>
    public static string? AggregatedDiscovery(string accept)
    {
        foreach (string alternative in ByQuality(accept))
        {
            if (FormatOf(Bare(alternative)) != WireFormat.Json) continue;
            if (Parameter(alternative, "as") == "APIGroupDiscoveryList" && Parameter(alternative, "g") == "apidiscovery.k8s.io")
            {
                if (Parameter(alternative, "v") is "v2" or "v2beta1") return Parameter(alternative, "v");
                continue;
            }
            return null;
        }
        return null;
    }

    private static WireFormat? FormatOf(string bare) => bare switch
    {
        Json or "*/*" or "application/*" => WireFormat.Json,
        Yaml => WireFormat.Yaml,
        Protobuf => WireFormat.Protobuf,
        _ => null,
    };

    private static (ObjectShape Shape, bool Beta)? ShapeOf(string alternative)
    {
        string shape = Parameter(alternative, "as");
        if (shape.Length == 0) return (ObjectShape.Full, false);
        string version = Parameter(alternative, "v");
        bool isOutline = (shape, Parameter(alternative, "g"), version) is (NodeOutline.Shape, NodeOutline.Group, NodeOutline.Version);
        if (isOutline) return (ObjectShape.NodeOutline, false);
        if (Parameter(alternative, "g") != "meta.k8s.io" || version is not ("v1" or "v1beta1")) return null;
        return shape switch
        {
            "Table" => (ObjectShape.Table, version == "v1beta1"),
            "PartialObjectMetadata" or "PartialObjectMetadataList" => (ObjectShape.PartialMetadata, version == "v1beta1"),
            _ => null,
        };
    }

    private static string Parameter(string alternative, string name)
    {
        foreach (string part in alternative.Split(';').Skip(1))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals > 0 && part.AsSpan(0, equals).Trim().Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                return part[(equals + 1)..].Trim();
            }
        }
        return "";
    }

    private static IEnumerable<string> ByQuality(string accept) =>
        accept.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .OrderByDescending(Quality);

    private static double Quality(string alternative) =>
        double.TryParse(Parameter(alternative, "q"), System.Globalization.NumberStyles.Float,
            System.Globalization.CultureInfo.InvariantCulture, out double quality)
            ? quality
            : 1;
}
