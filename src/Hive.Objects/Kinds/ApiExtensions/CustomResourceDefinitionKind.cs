namespace Hive.Objects;

/// <summary>Definitions of custom resources.</summary>
internal sealed class CustomResourceDefinitionKind : KindDefinition<CustomResourceDefinition>
{
    public CustomResourceDefinitionKind() : base("customresourcedefinitions")
    {
        ShortNames = ["crd", "crds"];
        Categories = ["api-extensions"];
        Namespaced = false;
        TracksGeneration = true;
        NeedsResourceVersionOnUpdate = true;
        SubResources = [SubResource.Status("CustomResourceDefinition")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } = [Column("Name"),
        Column("Created At", "date", description: "When the object was created.")];

    protected override CustomResourceDefinition Default(CustomResourceDefinition item)
    {
        var names = item.Spec.Names;
        return item with
        {
            Spec = item.Spec with
            {
                Names = names with
                {
                    Singular = names.Singular.Length > 0 ? names.Singular : names.Kind.ToLowerInvariant(),
                    ListKind = names.ListKind.Length > 0 || names.Kind.Length == 0 ? names.ListKind : names.Kind + "List",
                },
                Versions = [.. item.Spec.Versions.Select(version => version.Schema?.OpenAPIV3Schema is { } schema
                    ? version with { Schema = new CustomResourceValidation { OpenAPIV3Schema = SchemaForm.Canonical(schema) } }
                    : version)],
                Conversion = WithPort(item.Spec.Conversion ?? new CustomResourceConversion { Strategy = ConversionStrategyType.None }),
            },
        };
    }

    private static CustomResourceConversion WithPort(CustomResourceConversion conversion) =>
        conversion.Webhook is { ClientConfig: { Service: { Port: null } service } client } webhook
            ? conversion with { Webhook = webhook with { ClientConfig = client with { Service = service with { Port = 443 } } } }
            : conversion;

    protected override CustomResourceDefinition Initial(CustomResourceDefinition item) => WithStoredVersion(base.Initial(item));

    protected override CustomResourceDefinition KeepWhenEmpty(CustomResourceDefinition updated, CustomResourceDefinition current) =>
        WithStoredVersion(updated);

    /// <summary>Records the storage version in the same write that selects it, before any object can be stored in it.</summary>
    private static CustomResourceDefinition WithStoredVersion(CustomResourceDefinition item)
    {
        var storage = item.Spec.Versions.Where(version => version.Storage).Select(version => version.Name).Take(1);
        return item with { Status = item.Status with { StoredVersions = [.. item.Status.StoredVersions.Union(storage)] } };
    }

    protected override void ValidateStatusChange(CustomResourceDefinition updated, CustomResourceDefinition current, FieldErrors errors)
    {
        // The controller copies the names from the spec, which an earlier release may have checked less.
        var names = updated.Status.AcceptedNames;
        var schema = TypeSchema.Of(typeof(CustomResourceDefinitionNames));
        if (schema.Same(names, current.Spec.Names) || schema.Same(names, current.Status.AcceptedNames)) return;
        DefinitionNames.Validate(names, "status.acceptedNames", errors);
    }

    protected override IEnumerable<string> SpecWarnings(CustomResourceDefinition item, bool isNew) => item.Spec.Versions
        .Select(version => version.Schema?.OpenAPIV3Schema).OfType<JSONSchemaProps>()
        .SelectMany(schema => StringFormats.UnknownIn(HiveJson.ToNode(schema))).Distinct()
        .Select(format => $"unrecognized format \"{format}\"");

    protected override void Validate(CustomResourceDefinition item, FieldErrors errors)
    {
        var spec = item.Spec;
        var expected = $"{spec.Names.Plural}.{spec.Group}";
        if (item.Metadata.Name.Length > 0 && item.Metadata.Name != expected)
        {
            errors.Invalid("metadata.name", item.Metadata.Name, "must be spec.names.plural+\".\"+spec.group");
        }
        DefinitionNames.ValidateGroup(item, errors);
        DefinitionNames.Validate(spec.Names, "spec.names", errors);
        if (spec.Scope is not ("" or "Cluster" or "Namespaced")) errors.NotSupported("spec.scope", spec.Scope, ["Cluster", "Namespaced"]);
        if (spec.PreserveUnknownFields)
        {
            errors.Invalid("spec.preserveUnknownFields", true,
                "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead");
        }
        if (spec.Versions.Count == 0 || spec.Versions.Count(version => version.Storage) != 1)
        {
            errors.Invalid("spec.versions", spec.Versions.Select(version => version.Name).ToArray(),
                "must have exactly one version marked as storage version");
        }
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < spec.Versions.Count; i++)
        {
            var version = spec.Versions[i];
            var field = PodValidation.Item("spec.versions", i);
            if (!seen.Add(version.Name)) errors.Duplicate($"{field}.name", version.Name);
            DefinitionVersions.Validate(version, field, errors);
        }
        if (spec.Conversion is { } conversion) ValidateConversion(conversion, errors);
        for (var i = 0; i < item.Status.StoredVersions.Count; i++)
        {
            // Its objects could not be read without its schema.
            if (!seen.Contains(item.Status.StoredVersions[i]))
            {
                errors.Invalid(PodValidation.Item("status.storedVersions", i), item.Status.StoredVersions[i],
                    "must appear in spec.versions");
            }
        }
    }

    private static void ValidateConversion(CustomResourceConversion conversion, FieldErrors errors)
    {
        const string Path = "spec.conversion";
        if (conversion.Strategy is not (ConversionStrategyType.None or ConversionStrategyType.Webhook))
        {
            errors.NotSupported($"{Path}.strategy", conversion.Strategy, [ConversionStrategyType.None, ConversionStrategyType.Webhook]);
        }
        if (conversion.Strategy != ConversionStrategyType.Webhook)
        {
            if (conversion.Webhook is not null)
            {
                errors.Forbidden($"{Path}.webhook", "should not be set when strategy is not set to Webhook");
            }
            return;
        }
        if (conversion.Webhook?.ClientConfig is not { } client)
        {
            errors.Required($"{Path}.webhook.clientConfig", "required when strategy is set to Webhook");
            return;
        }
        WebhookRules.Address(client.Url, client.Service is not null, $"{Path}.webhook.clientConfig", errors);
        if (client.Service is { } service)
        {
            WebhookRules.Service(service.Namespace, service.Name, service.Port, $"{Path}.webhook.clientConfig.service", errors);
        }
        var reviews = conversion.Webhook.ConversionReviewVersions;
        for (var i = 0; i < reviews.Count; i++)
        {
            if ((reviews.Take(i).Contains(reviews[i]) ? "duplicate version" : Names.Rfc1035Label(reviews[i])) is { } problem)
            {
                errors.Invalid(PodValidation.Item($"{Path}.webhook.conversionReviewVersions", i), reviews[i], problem);
            }
        }
        if (reviews.Count == 0) errors.Required($"{Path}.webhook.conversionReviewVersions");
        else if (!reviews.Any(version => version is "v1" or "v1beta1"))
        {
            errors.Invalid($"{Path}.webhook.conversionReviewVersions", reviews, "must include at least one of v1, v1beta1");
        }
    }

    protected override void ValidateNew(CustomResourceDefinition item, FieldErrors errors)
    {
        for (var i = 0; i < item.Spec.Versions.Count; i++)
        {
            if (item.Spec.Versions[i].Schema?.OpenAPIV3Schema is not { } schema) continue;
            var field = $"{PodValidation.Item("spec.versions", i)}.schema.openAPIV3Schema";
            RootFields.ValidateSchema(StructuralSchema.Of(schema), field, errors);
        }
    }

    protected override void ValidateChange(CustomResourceDefinition updated, CustomResourceDefinition current, FieldErrors errors)
    {
        var before = new FieldErrors();
        ValidateNew(current, before);
        if (before.None) ValidateNew(updated, errors);
        if (updated.Spec.Group != current.Spec.Group) errors.Invalid("spec.group", updated.Spec.Group, "field is immutable");
        if (updated.Spec.Names.Plural != current.Spec.Names.Plural)
        {
            errors.Invalid("spec.names.plural", updated.Spec.Names.Plural, "field is immutable");
        }
        if (!current.Status.Conditions.Any(condition =>
            condition.Type == CustomResourceDefinitionConditionType.Established && condition.Status == ConditionStatus.True))
        {
            return;
        }
        if (updated.Spec.Scope != current.Spec.Scope) errors.Invalid("spec.scope", updated.Spec.Scope, "field is immutable");
        if (updated.Spec.Names.Kind != current.Spec.Names.Kind)
        {
            errors.Invalid("spec.names.kind", updated.Spec.Names.Kind, "field is immutable");
        }
    }

    protected override void Fill(TableCells cells, CustomResourceDefinition item, Time now) =>
        cells.Text(item.Metadata.Name).CreatedAt(item);
}
