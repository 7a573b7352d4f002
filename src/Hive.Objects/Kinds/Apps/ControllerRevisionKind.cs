using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>
/// Controller revisions: the old and current pod templates of stateful sets and daemon sets.
/// </summary>
internal sealed class ControllerRevisionKind() : KindDefinition<ControllerRevision>("controllerrevisions")
{
    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
        [Column("Name"), Column("Controller", description: "The object whose template this is."),
            Column("Revision", "integer", description: "The number of the revision."), Column("Age")];

    protected override void Validate(ControllerRevision item, FieldErrors errors)
    {
        if (item.Data is null or { IsEmpty: true }) errors.Required("data", "data is mandatory");
        else if (item.Data.Value.Utf8.Span[0] != '{') errors.Required("data", "data must be a valid JSON object");
    }

    /// <summary>A client or a patch may spell the same data differently. The stored bytes stay.</summary>
    protected override ControllerRevision KeepWhenEmpty(ControllerRevision updated, ControllerRevision current) =>
        updated.Data is { IsEmpty: false } sent && current.Data is { IsEmpty: false } stored
        && JsonNode.DeepEquals(HiveJson.ParseNode(sent.Utf8.Span), HiveJson.ParseNode(stored.Utf8.Span))
            ? updated with { Data = stored }
            : updated;

    protected override void ValidateChange(ControllerRevision updated, ControllerRevision current, FieldErrors errors)
    {
        if (updated.Data != current.Data) errors.Invalid("data", updated.Data?.ToString(), "field is immutable");
    }

    protected override void Fill(TableCells cells, ControllerRevision item, Time now)
    {
        var owner = OwnerFacts.ControllerOf(item);
        cells.Text(item.Metadata.Name).TextOr(owner is null ? null : Owner(owner), "<none>").Number(item.Revision).Age(item, now);
    }

    private static string Owner(OwnerReference owner)
    {
        var slash = owner.ApiVersion.IndexOf('/');
        var kind = owner.Kind.ToLowerInvariant();
        return slash < 0 ? $"{kind}/{owner.Name}" : $"{kind}.{owner.ApiVersion[..slash]}/{owner.Name}";
    }
}
