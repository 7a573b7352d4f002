using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>A Scale as a table or as metadata. It is no stored kind, so it has no definition with columns.</summary>
internal static class ScaleForms
{
    private static readonly TableColumnDefinition[] Columns =
    [
        new() { Name = "Name", Type = "string", Description = "The name of the scaled object." },
        new() { Name = "Desired", Type = "integer", Description = "The number of replicas that it asks for." },
        new() { Name = "Available", Type = "integer", Description = "The number of replicas that it has." },
        new() { Name = "Age", Type = "string", Description = "The time since its creation." },
    ];

    public static TypedDocument Of(Scale scale, MediaChoice media, IncludeObject include, Time now)
    {
        if (media.Shape == ObjectShape.Full) return scale;
        PartialObjectMetadata metadata = ContentNegotiation.Partial(scale, media);
        if (media.Shape == ObjectShape.PartialMetadata) return metadata;
        string age = HumanTime.Since(scale.Metadata.CreationTimestamp, now);
        var row = new TableRow
        {
            Cells = [.. new[] { $"\"{scale.Metadata.Name}\"", $"{scale.Spec.Replicas}", $"{scale.Status.Replicas}", $"\"{age}\"" }
                .Select(RawJson.FromText)],
            Object = include == IncludeObject.None ? null : new RawJson(HiveJson.Write(include == IncludeObject.Object ? scale : metadata)),
        };
        return new Table
        {
            ApiVersion = media.MetaVersion,
            Metadata = new ListMeta { ResourceVersion = scale.Metadata.ResourceVersion },
            ColumnDefinitions = Columns,
            Rows = [row],
        };
    }
}
