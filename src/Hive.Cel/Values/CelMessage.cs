namespace Hive.Cel;

/// <summary>The value of a literal such as <c>JSONPatch{op: "remove", path: "/a"}</c>.</summary>
public sealed class CelMessage : CelMap
{
    private readonly CelMap _fields;

    internal CelMessage(CelType type, CelMap fields) => (Type, _fields) = (type, fields);

    public CelType Type { get; }

    public override int Count => _fields.Count;

    public override IEnumerable<object?> Keys => _fields.Keys;

    public override bool IsMap => false;

    public override bool TryGet(object? key, out object? value) => _fields.TryGet(key, out value);
}
