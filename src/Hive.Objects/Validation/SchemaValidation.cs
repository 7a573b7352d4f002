namespace Hive.Objects;

/// <summary>The rules that stand as attributes on the fields: required, bounds of numbers, allowed values, the form of text. Walks the whole object, and checks each selector in it.</summary>
internal static class SchemaValidation
{
    internal static void Validate(TypeSchema schema, object value, string path, FieldErrors errors)
    {
        foreach (var field in schema.ValidatedFields)
        {
            if (field.Attribute.Number == 0 && field.Name is "kind" or "apiVersion") continue;
            // Metadata has rules of its own; a status is what its writer observed, and may be incomplete.
            if (path.Length == 0 && field.Name is "metadata" or "status") continue;
            if (field.IsEmpty(value))
            {
                if (MustBeSet(field)) errors.Required(At(path, field));
            }
            else if (field.HasRules && field.Get(value) is { } found && !IsGood(field, found))
            {
                Check(field, field.Shape, found, At(path, field), errors);
            }
        }
    }

    /// <summary>False if no value of the field can be an error.</summary>
    internal static bool Checks(FieldSchema field) => field.HasRules || MustBeSet(field);

    private static string At(string path, FieldSchema field) => path.Length == 0 ? field.Name : $"{path}.{field.Name}";

    // Paths are text that is only needed for errors. Most fields are good, and are passed without one.
    private static bool IsGood(FieldSchema field, object value) => value switch
    {
        string text => (field.EnumValues.Count == 0 || field.EnumValues.Contains(text))
            && TextSyntaxes.Problem(field.Attribute.Syntax, text) is null,
        int number => IsInRange(field, number),
        long number => IsInRange(field, number),
        _ => false,
    };

    private static bool IsInRange(FieldSchema field, long value) => value >= field.Attribute.Minimum && value <= field.Attribute.Maximum;

    // A required object or boolean is always there. What can be missing is text, lists, and numbers that cannot be 0.
    private static bool MustBeSet(FieldSchema field)
    {
        var rules = field.Attribute;
        if (rules.Filled) return true;
        if (!rules.Required || rules.Default is not null) return false;
        return field.Shape.Kind == ShapeKind.String || (field.Shape.Kind is ShapeKind.Int32 or ShapeKind.Int64 && rules.Minimum > 0);
    }

    private static void Check(FieldSchema field, ValueShape shape, object value, string path, FieldErrors errors)
    {
        switch (shape.Kind)
        {
            case ShapeKind.Int32:
                Range(field, (int)value, path, errors);
                break;
            case ShapeKind.Int64:
                Range(field, (long)value, path, errors);
                break;
            case ShapeKind.String when value is string { Length: > 0 } text:
                if (field.EnumValues.Count > 0 && !field.EnumValues.Contains(text)) errors.NotSupported(path, text, field.EnumValues);
                if (TextSyntaxes.Problem(field.Attribute.Syntax, text) is { } problem) errors.Invalid(path, text, problem);
                break;
            // An optional field that is present must have one of its values. For two of them, the empty text is such a value.
            case ShapeKind.String when field.Attribute.Enum is { } values && value is "":
                if (values != typeof(HostPathType) && values != typeof(PersistentVolumeReclaimPolicy))
                {
                    errors.NotSupported(path, "", field.EnumValues);
                }
                break;
            case ShapeKind.Object:
                if (value is NodeSelectorTerm term)
                {
                    SelectorValidation.Validate(term, path, isPreference: field.Name == "preference", errors);
                }
                else Validate(shape.Type!, value, path, errors);
                if (value is LabelSelector selector) SelectorValidation.Validate(selector, path, errors);
                break;
            case ShapeKind.List:
                Elements(field, shape.Element!, (System.Collections.IEnumerable)value, path, errors);
                break;
        }
    }

    private static void Elements(
        FieldSchema field, ValueShape element, System.Collections.IEnumerable list, string path, FieldErrors errors)
    {
        var index = 0;
        foreach (var item in list)
        {
            var at = $"{path}[{index++}]";
            if (item is "" && field.EnumValues.Count > 0) errors.NotSupported(at, "", field.EnumValues);
            else if (item is "" && TextSyntaxes.Problem(field.Attribute.Syntax, "") is { } problem) errors.Invalid(at, "", problem);
            else Check(field, element, item, at, errors);
        }
    }

    private static void Range(FieldSchema field, long value, string path, FieldErrors errors)
    {
        if (IsInRange(field, value)) return;
        var (least, most) = (field.Attribute.Minimum, field.Attribute.Maximum);
        if (most == long.MaxValue) errors.Invalid(path, value, $"must be greater than or equal to {least}");
        else errors.Invalid(path, value, $"must be between {least} and {most}, inclusive");
    }
}
