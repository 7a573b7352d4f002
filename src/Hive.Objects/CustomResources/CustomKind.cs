using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Cel;
using Hive.Primitives;

namespace Hive.Objects;

/// <summary>
/// One served version of a custom resource. It follows the same rules as built-in kinds, but its
/// schema comes from the definition.
/// </summary>
public sealed class CustomKind : KindDefinition
{
    private const string StatusField = "status";

    /// <summary>
    /// After one of these errors, rule expressions are not evaluated: they would read values that
    /// do not match the schema.
    /// </summary>
    private static readonly string[] BlockRules =
        [CauseType.FieldValueNotSupported, CauseType.FieldValueRequired, CauseType.FieldValueTooLong, CauseType.FieldValueTooMany,
            CauseType.FieldValueTypeInvalid];

    private readonly StructuralSchema _root;

    /// <summary>Compiled when the first object is checked.</summary>
    private readonly Lazy<SchemaRules?> _rules;
    private readonly PrinterColumn[] _columns;
    private readonly SortedDictionary<string, JsonPath> _selectable = new(StringComparer.Ordinal);
    private readonly string _storageApiVersion;

    /// <summary>
    /// All versions of the resource by their apiVersion, including those that are no longer served.
    /// </summary>
    private readonly IReadOnlyDictionary<string, CustomKind> _versions;
    private readonly (JsonPath Wanted, JsonPath Present, JsonPath? Selector)? _scale;

    private CustomKind(
        CustomResourceDefinition definition, CustomResourceDefinitionVersion version, StructuralSchema root,
        CustomResourceDefinitionNames names, IReadOnlyDictionary<string, CustomKind> versions) : base(
        new CustomObject { ApiVersion = $"{definition.Spec.Group}/{version.Name}", Kind = names.Kind }, names.Plural,
        new CustomSchema(definition.Spec.Group, version.Name, names.Kind, root))
    {
        (_root, _versions) = (root, versions);
        Conversion = definition.Spec.Conversion is { Strategy: ConversionStrategyType.Webhook } conversion ? conversion.Webhook : null;
        _rules = new Lazy<SchemaRules?>(() => SchemaRules.Of(root));
        _storageApiVersion = $"{definition.Spec.Group}/{definition.Spec.Versions.First(candidate => candidate.Storage).Name}";
        StoragePath = $"{Group}/{Plural}";
        Singular = names.Singular.Length > 0 ? names.Singular : names.Kind.ToLowerInvariant();
        ListKind = names.ListKind.Length > 0 ? names.ListKind : names.Kind + "List";
        ListSchema = new CustomSchema(Group, Version, ListKind, StructuralSchema.ListOf(Kind));
        ShortNames = names.ShortNames;
        Categories = names.Categories;
        Namespaced = definition.Spec.Scope != "Cluster";
        TracksGeneration = true;
        NeedsResourceVersionOnUpdate = true;
        DeprecationWarning = version.Deprecated ? version.DeprecationWarning ?? DefaultWarning(definition.Spec) : null;
        var parts = new List<SubResource>();
        if (version.Subresources?.Scale is { } scale && JsonPath.TryParse(scale.SpecReplicasPath, out var wanted)
            && JsonPath.TryParse(scale.StatusReplicasPath, out var present))
        {
            _scale = (wanted, present, scale.LabelSelectorPath is { } text && JsonPath.TryParse(text, out var selector) ? selector : null);
            parts.Add(SubResource.Scale);
        }
        if (version.Subresources?.Status is not null) parts.Add(SubResource.Status(Kind));
        SubResources = parts;
        _columns = [.. PrinterColumn.Of(version)];
        foreach (var field in version.SelectableFields)
        {
            if (JsonPath.TryParse(field.JsonPath, out var path)) _selectable[field.JsonPath.TrimStart('.')] = path;
        }
        Columns = [new TableColumnDefinition { Name = "Name", Type = "string", Format = "name", Description = ColumnTexts.For("Name") },
            .. _columns.Select(column => column.Definition)];
    }

    /// <summary>Names the best version that is newer and not deprecated, if there is one.</summary>
    private string DefaultWarning(CustomResourceDefinitionSpec spec)
    {
        var best = spec.Versions.Where(other => other is { Served: true, Deprecated: false }).Select(other => other.Name)
            .Append(Version).Min(VersionOrder.Instance);
        return $"{ApiVersion} {Kind} is deprecated{(best == Version ? "" : $"; use {Group}/{best} {Kind}")}";
    }

    /// <summary>
    /// Compiled schemas and rules by the definition's spec and status, on which alone they depend. The
    /// definition itself is another record in each answer, because it carries a resourceVersion.
    /// </summary>
    private static readonly ConditionalWeakTable<
        CustomResourceDefinitionSpec, ConditionalWeakTable<CustomResourceDefinitionStatus, IReadOnlyList<CustomKind>>> Known = [];

    /// <summary>
    /// The served versions of an established definition, the preferred one first. Empty while the
    /// definition is not established.
    /// </summary>
    public static IReadOnlyList<CustomKind> Of(CustomResourceDefinition definition) =>
        Known.GetValue(definition.Spec, static _ => []).GetValue(definition.Status, _ => Make(definition));

    private static IReadOnlyList<CustomKind> Make(CustomResourceDefinition definition)
    {
        if (!definition.Status.Conditions.Any(condition =>
            condition.Type == CustomResourceDefinitionConditionType.Established && condition.Status == ConditionStatus.True))
        {
            return [];
        }
        string origin = definition.Metadata.Uid + Convert.ToHexString(SHA256.HashData(HiveJson.Write(definition.Spec)));
        var kinds = new List<CustomKind>();
        var all = new Dictionary<string, CustomKind>(StringComparer.Ordinal);
        foreach (var version in definition.Spec.Versions.OrderBy(version => version.Name, VersionOrder.Instance))
        {
            var root = StructuralSchema.Of(version.Schema?.OpenAPIV3Schema ?? new JSONSchemaProps { Type = "object" });
            var kind = new CustomKind(definition, version, root, definition.Status.AcceptedNames, all)
            {
                IsStorageVersion = version.Served && kinds.Count == 0,
                Origin = origin,
            };
            all[kind.ApiVersion] = kind;
            if (version.Served) kinds.Add(kind);
        }
        return kinds;
    }

    /// <summary>Identifies the definition and its spec. The generation would also change when a deletion begins.</summary>
    public string Origin { get; private init; } = "";

    /// <summary>
    /// The webhook that converts objects between versions. If null, versions differ only in their
    /// name and schema.
    /// </summary>
    public WebhookConversion? Conversion { get; }

    /// <summary>Another version of the resource, even if it is no longer served; null if the definition has no such version.</summary>
    public CustomKind? FindVersion(string apiVersion) => _versions.GetValueOrDefault(apiVersion);

    /// <summary>The version in which objects are written to the store.</summary>
    public CustomKind StorageVersion => _versions[_storageApiVersion];

    public override TypeSchema ListSchema { get; }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; }

    public override IReadOnlyList<string> SelectableFields =>
        [.. _selectable.Keys.Concat(["metadata.name", "metadata.namespace"]).Order(StringComparer.Ordinal)];

    public override TResult Accept<TResult>(IKindVisitor<TResult> visitor) =>
        throw Invariant.Fail("custom resources have no type of their own");

    /// <summary>
    /// With a conversion webhook, the object is returned in the version in which it was written, as
    /// its apiVersion says.
    /// </summary>
    public override Decoded<HiveObject> ReadStored(ReadOnlyMemory<byte> stored, EarlierVersion? earlier = null)
    {
        if (Conversion is not null && _versions.TryGetValue(VersionOf(stored), out var written) && written != this)
        {
            return written.ReadStored(stored);
        }
        var read = base.ReadStored(stored);
        return read.Ok
            ? Decoded<HiveObject>.Of(WithDefaults(read.Value with { ApiVersion = ApiVersion, Kind = Kind }), read.Problems)
            : read;
    }

    /// <summary>With a conversion webhook, the object is written in its current version.</summary>
    public override byte[] WriteStored(HiveObject item) =>
        base.WriteStored(Conversion is null ? item with { ApiVersion = _storageApiVersion } : item);

    /// <summary>The apiVersion of an object; "" if it has none.</summary>
    private static string VersionOf(ReadOnlyMemory<byte> json)
    {
        try
        {
            var reader = DeepJson.Reader(json.Span);
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var found = reader.ValueTextEquals("apiVersion");
                reader.Read();
                if (found) return reader.TokenType == JsonTokenType.String ? reader.GetString()! : "";
                reader.Skip();
            }
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // Parsing the complete object will report the error.
        }
        return "";
    }

    public override HiveObject WithDefaults(HiveObject item)
    {
        var content = (JsonObject)((CustomObject)item).Content.DeepClone();
        SchemaPruning.SetDefaults(content, _root);
        // A definition that an earlier release stored may have defaults for these fields.
        foreach (var name in RootFields.Names) content.Remove(name);
        return (CustomObject)item with { Content = content };
    }

    public override HiveObject PrepareForCreate(HiveObject submitted)
    {
        var item = (CustomObject)WithDefaults(WithoutStatus(submitted));
        return item with
        {
            Metadata = item.Metadata with { Generation = 1, DeletionTimestamp = null, DeletionGracePeriodSeconds = null, SelfLink = "" },
        };
    }

    /// <summary>The object without the part that only its sub-resource can write.</summary>
    private CustomObject WithoutStatus(HiveObject item)
    {
        var hasStatus = FindSubResource(StatusField) is not null && ((CustomObject)item).Content.ContainsKey(StatusField);
        return (CustomObject)(hasStatus ? WithStatus(item, Blank()) : item);
    }

    public override HiveObject WithIdentity(HiveObject item) => item;

    public override HiveObject PrepareForUpdate(HiveObject submitted, HiveObject current)
    {
        var item = (CustomObject)WithDefaults(submitted);
        var hasStatus = FindSubResource(StatusField) is not null;
        if (hasStatus) SetStatus(item.Content, ((CustomObject)current).Content);
        var moved = !JsonNode.DeepEquals(item.Content, ((CustomObject)current).Content);
        return item with
        {
            Metadata = ServerOwned(item.Metadata, current.Metadata) with { Generation = current.Metadata.Generation + (moved ? 1 : 0) },
        };
    }

    public override HiveObject PrepareForStatusUpdate(HiveObject submitted, HiveObject current)
    {
        var metadata = WithStatusOf(submitted.Metadata, current.Metadata) with { Annotations = current.Metadata.Annotations };
        return WithStatus(current, WithDefaults(submitted)) with { Metadata = metadata };
    }

    public override HiveObject WithStatus(HiveObject item, HiveObject source)
    {
        var content = (JsonObject)((CustomObject)item).Content.DeepClone();
        SetStatus(content, ((CustomObject)source).Content);
        return (CustomObject)item with { Content = content };
    }

    public override IReadOnlyList<StatusCause> ValidateCreate(HiveObject item)
    {
        var errors = new FieldErrors();
        foreach (var cause in MetadataAndScaleErrors(item)) errors.Add(cause);
        // The status of a new object is the schema's default, for which the writer is not responsible.
        ValidateContent(WithoutStatus(item), null, errors);
        return errors.Causes;
    }

    public override IReadOnlyList<StatusCause> ValidateUpdate(HiveObject updated, HiveObject current)
    {
        var errors = new FieldErrors();
        MetadataValidation.ValidateUpdate(updated.Metadata, current.Metadata, errors);
        if (MetadataAndScaleErrors(updated) is { Count: > 0 } found)
        {
            foreach (var cause in found.Except(MetadataAndScaleErrors(current))) errors.Add(cause);
        }
        ValidateContent((CustomObject)updated, (CustomObject)current, errors);
        return errors.Causes;
    }

    public override IReadOnlyList<StatusCause> ValidateStatusUpdate(HiveObject updated, HiveObject current) =>
        ValidateUpdate(updated, current);

    /// <summary>A rule that an unchanged value breaks does not stop an update, but the writer is told.</summary>
    public override IEnumerable<string> WarningsOfChange(HiveObject item, HiveObject? current)
    {
        if (current is not CustomObject old || _rules.Value is not { } rules) return [];
        var (next, broken) = ((CustomObject)item, new FieldErrors());
        rules.Validate(RootFields.Document(this, next), RootFields.Document(this, old), "", new CelBudget(CelProgram.ObjectUnits),
            broken, tolerated: true, (new RootValue(this, next), new RootValue(this, old)));
        return broken.Causes.Select(cause => $"{cause.Field}: {cause.Message}");
    }

    public override bool IsStatusChange(HiveObject updated, HiveObject current)
    {
        if (FindSubResource(StatusField) is null || !SameMetadata(updated, current)) return false;
        var (after, before) = ((JsonObject)((CustomObject)updated).Content.DeepClone(),
            (JsonObject)((CustomObject)current).Content.DeepClone());
        after.Remove(StatusField);
        before.Remove(StatusField);
        return JsonNode.DeepEquals(after, before);
    }

    public override TableCells Cells(HiveObject item, Time now)
    {
        var cells = new TableCells().Text(item.Metadata.Name);
        var document = HiveJson.ToNode(item);
        foreach (var column in _columns) column.AddTo(cells, document, now);
        return cells;
    }

    public override string? SelectableValue(HiveObject item, string field) => field switch
    {
        "metadata.name" => item.Metadata.Name,
        "metadata.namespace" => item.Metadata.Namespace,
        _ => _selectable.TryGetValue(field, out var path)
            ? path.Find(((CustomObject)item).Content).FirstOrDefault()?.ToString() ?? ""
            : null,
    };

    public override TypedDocument ListOf(IReadOnlyList<HiveObject> items, ListMeta metadata) => new ObjectList<CustomObject>
    {
        ApiVersion = ApiVersion,
        Kind = ListKind,
        Metadata = metadata,
        Items = [.. items.Select(item => (CustomObject)item with { ApiVersion = ApiVersion, Kind = Kind })],
    };

    public override ReplicaState? ReplicasOf(HiveObject item)
    {
        if (_scale is not { } scale) return null;
        var content = ((CustomObject)item).Content;
        return new ReplicaState(Count(content, scale.Wanted), Count(content, scale.Present),
            scale.Selector?.Find(content).FirstOrDefault()?.ToString() ?? "");
    }

    public override HiveObject WithReplicas(HiveObject item, int replicas)
    {
        var content = (JsonObject)((CustomObject)item).Content.DeepClone();
        Invariant.Check(_scale is { } scale && scale.Wanted.TrySet(content, JsonValue.Create((long)replicas)),
            $"{Kind} has no replicas that can be set");
        return (CustomObject)item with { Content = content };
    }

    private List<StatusCause> MetadataAndScaleErrors(HiveObject item)
    {
        var errors = new FieldErrors();
        if (_scale is { } scale)
        {
            Check(scale.Wanted, IsCount, "should be a non-negative integer of at most 2147483647");
            Check(scale.Present, IsCount, "should be a non-negative integer of at most 2147483647");
            Check(scale.Selector, value => value.GetValueKind() == JsonValueKind.String, "should be a string");
        }
        return [.. CustomMetadata.Errors(item.Metadata, Namespaced, Names.Subdomain), .. errors.Causes];

        void Check(JsonPath? path, Func<JsonNode, bool> isValid, string rule)
        {
            if (path?.Find(((CustomObject)item).Content).FirstOrDefault() is { } value && !isValid(value))
            {
                errors.Invalid($"{path}", value, rule);
            }
        }

        static bool IsCount(JsonNode node) =>
            node is JsonValue value && CustomValidation.Number(value) is >= 0 and <= int.MaxValue and var count && double.IsInteger(count);
    }

    private void ValidateContent(CustomObject item, CustomObject? old, FieldErrors errors)
    {
        var (document, before) = (RootFields.Document(this, item), old is null ? null : RootFields.Document(this, old));
        CustomValidation.Validate(document, _root, "", errors, before);
        if (_rules.Value is not { } rules) return;
        if (errors.Causes.Any(cause => BlockRules.Contains(cause.Reason)))
        {
            errors.Invalid("<nil>", null,
                "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation");
            return;
        }
        rules.Validate(document, before, "", new CelBudget(CelProgram.ObjectUnits), errors, tolerated: false,
            (new RootValue(this, item), old is null ? null : new RootValue(this, old)));
    }

    /// <summary>
    /// A whole object as a value in expressions. Of its metadata, only the name and generateName
    /// are visible.
    /// </summary>
    private sealed class RootValue(CustomKind kind, CustomObject item) : CelMap
    {
        private readonly CelMap _content = (CelMap)JsonValues.Of(item.Content, kind._root)!;

        public override int Count => _content.Count + 3;

        public override IEnumerable<object?> Keys => ["apiVersion", "kind", "metadata", .. _content.Keys];

        public override bool IsMap => false;

        public override bool TryGet(object? key, out object? value)
        {
            value = key switch
            {
                "apiVersion" => kind.ApiVersion,
                "kind" => kind.Kind,
                "metadata" when item.Metadata.GenerateName.Length == 0 => new CelVariables(("name", item.Metadata.Name)),
                "metadata" => new CelVariables(("name", item.Metadata.Name), ("generateName", item.Metadata.GenerateName)),
                _ => null,
            };
            return value is not null || _content.TryGet(key, out value);
        }
    }

    private static int Count(JsonObject content, JsonPath path) =>
        path.Find(content).FirstOrDefault() is JsonValue value && CustomValidation.Number(value) is { } number ? (int)number : 0;

    private static void SetStatus(JsonObject content, JsonObject from)
    {
        content.Remove(StatusField);
        if (from[StatusField] is { } status) content[StatusField] = status.DeepClone();
    }

    /// <summary>Kubernetes' order of versions: v2, v1, v1beta2, v1beta1, v1alpha1, then all others by name.</summary>
    private sealed class VersionOrder : IComparer<string>
    {
        public static readonly VersionOrder Instance = new();

        public int Compare(string? left, string? right)
        {
            var (a, b) = (RankOf(left!), RankOf(right!));
            var order = b.CompareTo(a);
            return order != 0 ? order : string.CompareOrdinal(left, right);
        }

        private static (int Stage, int Major, int Minor) RankOf(string version)
        {
            var match = System.Text.RegularExpressions.Regex.Match(version, "^v([0-9]{1,6})(?:(alpha|beta)([0-9]{1,6}))?$");
            if (!match.Success) return default;
            var stage = match.Groups[2].Value switch { "" => 3, "beta" => 2, _ => 1 };
            return (stage, Parse(match.Groups[1].Value), stage == 3 ? 0 : Parse(match.Groups[3].Value));
        }

        private static int Parse(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);
    }
}
