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
                Conversion = item.Spec.Conversion ?? new CustomResourceConversion { Strategy = ConversionStrategyType.None },
            },
        };
    }

    protected override void Validate(CustomResourceDefinition item, FieldErrors errors)
    {
        var spec = item.Spec;
        var expected = $"{spec.Names.Plural}.{spec.Group}";
        if (item.Metadata.Name.Length > 0 && item.Metadata.Name != expected)
        {
            errors.Invalid("metadata.name", item.Metadata.Name, "must be spec.names.plural+\".\"+spec.group");
        }
        if (spec.Group.Length > 0 && Names.Subdomain(spec.Group) is { } badGroup) errors.Invalid("spec.group", spec.Group, badGroup);
        else if (spec.Group.Length > 0 && !spec.Group.Contains('.'))
        {
            errors.Invalid("spec.group", spec.Group, "should be a domain with at least one dot");
        }
        if (spec.Names.Plural.Length > 0 && Names.Rfc1035Label(spec.Names.Plural) is { } badPlural)
        {
            errors.Invalid("spec.names.plural", spec.Names.Plural, badPlural);
        }
        if (spec.Names.Kind.Length > 0 && Names.Rfc1035Label(spec.Names.Kind.ToLowerInvariant()) is { } badKind)
        {
            errors.Invalid("spec.names.kind", spec.Names.Kind, "may have mixed case, but should otherwise match: " + badKind);
        }
        if (spec.Names.ListKind.Length > 0 && spec.Names.ListKind == spec.Names.Kind)
        {
            errors.Invalid("spec.names.listKind", spec.Names.ListKind, "kind and listKind may not be the same");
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
            if (version.Name.Length > 0 && Names.Rfc1035Label(version.Name) is { } bad) errors.Invalid($"{field}.name", version.Name, bad);
            if (!seen.Add(version.Name)) errors.Duplicate($"{field}.name", version.Name);
            if (version.Schema?.OpenAPIV3Schema is not { } schema)
            {
                errors.Required($"{field}.schema.openAPIV3Schema", "schemas are required");
            }
            else ValidateSchema(StructuralSchema.Of(schema), $"{field}.schema.openAPIV3Schema", errors);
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
        if (reviews.Count == 0) errors.Required($"{Path}.webhook.conversionReviewVersions");
        else if (!reviews.Any(version => version is "v1" or "v1beta1"))
        {
            errors.Invalid($"{Path}.webhook.conversionReviewVersions", reviews, "must include at least one of v1, v1beta1");
        }
    }

    private static void ValidateSchema(StructuralSchema schema, string field, FieldErrors errors)
    {
        var problems = new FieldErrors();
        StructuralValidation.Validate(schema, field, problems);
        // The types in expressions are derived from the schema, so an invalid schema would cause the same errors twice.
        if (problems.None) SchemaRules.Of(schema, field, problems);
        foreach (var problem in problems.Causes) errors.Add(problem);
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
