using System.Text.Json.Nodes;

namespace Hive.Compose;

internal enum MergeTag { None, Reset, Override }

/// <summary>
/// A value of a Compose file with its line: null, a text, a list or a mapping. It remembers whether
/// it was read, so that no key is dropped in silence.
/// </summary>
internal sealed record Element(SourceLine Place)
{
    /// <summary>The key that has this value, or this value's list.</summary>
    public string Key { get; init; } = "";

    public string? Scalar { get; init; }

    /// <summary>How the file spells a path, a port, a short mount or a value without quotes. Null for other values.</summary>
    public string? Spelling { get; init; }

    public List<Element>? Sequence { get; init; }

    public OrderedDictionary<string, Element>? Mapping { get; init; }

    /// <summary>True for a mapping that Docker Compose holds as a list of <c>NAME=value</c>.</summary>
    public bool WasList { get; init; }

    public MergeTag Tag { get; init; }

    /// <summary>True if the text comes from a variable or a file of variables, and so may be a secret.</summary>
    public bool IsFromVariable { get; init; }

    /// <summary>True if the text names a variable that is a password by its name, also if the default is used.</summary>
    public bool HasPassword { get; init; }

    /// <summary>True if the text has the value of a variable, and that is not only a port.</summary>
    public bool MayBeSecret { get; init; }

    public bool IsRead { get; private set; }

    /// <summary>The keys that were looked for. One of them may be what a misspelt key means.</summary>
    public SortedSet<string>? AskedKeys { get; private set; }

    public bool IsNull => Scalar is null && Sequence is null && Mapping is null;

    public string Text => Scalar ?? throw Mistake("must be a single value");

    public IReadOnlyList<Element> Items => IsNull ? [] : Sequence ?? throw Mistake("must be a list");

    /// <summary>All values of a mapping, also null ones. They count as read.</summary>
    public IReadOnlyList<Element> Entries
    {
        get
        {
            foreach (Element entry in Fields.Values) entry.IsRead = true;
            return [.. Fields.Values];
        }
    }

    private OrderedDictionary<string, Element> Fields => IsNull ? [] : Mapping ?? throw Mistake("must be a mapping");

    /// <summary>Reads a key. Returns null if it is missing or has no value.</summary>
    public Element? this[string key]
    {
        get
        {
            AskedKeys ??= new(StringComparer.Ordinal);
            AskedKeys.Add(key);
            if (!Fields.TryGetValue(key, out Element? value)) return null;
            value.IsRead = true;
            return value.IsNull ? null : value;
        }
    }

    public bool Has(string key) => Fields.ContainsKey(key);

    public Element Require(string key) => this[key] ?? throw Mistake($"needs the key {key}");

    public IReadOnlyList<Element> ItemsOf(string key) => this[key]?.Items ?? [];

    public IReadOnlyList<Element> EntriesOf(string key) => this[key]?.Entries ?? [];

    public string[] TextsOf(string key) => [.. ItemsOf(key).Select(item => item.Text)];

    public Element Set(string key, Element value)
    {
        Invariant.Check(!IsNull);
        Fields[key] = value with { Key = key };
        return this;
    }

    public Element Set(string key, string text) => Set(key, new Element(Place) { Scalar = text });

    public void SetDefault(string key, string text)
    {
        if (this[key] is null) Set(key, text);
    }

    public void Remove(string key) => Fields.Remove(key);

    /// <summary>Replaces the value of a key, if it has one.</summary>
    public void Change(string key, Func<Element, Element> change)
    {
        if (this[key] is { } value) Set(key, change(value) with { Tag = value.Tag });
    }

    /// <summary>The mapping of a key, which is added if it is missing.</summary>
    public Element Section(string key) => this[key] ?? Set(key, NewMapping()).Require(key);

    public Element NewText(string? text) => new(Place)
    {
        Key = Key,
        Scalar = text,
        IsFromVariable = IsFromVariable,
        HasPassword = HasPassword,
        MayBeSecret = MayBeSecret,
    };

    public Element NewList(IEnumerable<Element> items) => new(Place) { Key = Key, Sequence = [.. items] };

    public Element NewMapping() => new(Place) { Key = Key, Mapping = [] };

    /// <summary>Copies the whole tree as unread.</summary>
    /// <param name="change">Gets each copied element. Returns its replacement, or null to drop it.</param>
    public Element Copy(Func<Element, Element?>? change = null)
    {
        IEnumerable<Element> Copies(IEnumerable<Element> all) =>
            all.Select(one => one.Copy(change)).Select(change ?? (one => one)).OfType<Element>();

        return this with
        {
            IsRead = false,
            AskedKeys = null,
            Sequence = Sequence is null ? null : [.. Copies(Sequence)],
            Mapping = Mapping is null ? null : new(Copies(Mapping.Values).Select(one => KeyValuePair.Create(one.Key, one))),
        };
    }

    public string Describe(string text) => Key.Length > 0 ? $"{Key}: {text}" : text;

    public ComposeException Mistake(string text) => new(Place, Describe(text)) { Key = Key };

    /// <summary>This value and all below it. They do not count as read.</summary>
    public IEnumerable<Element> Descendants()
    {
        IEnumerable<Element> children = Sequence ?? Mapping?.Values.AsEnumerable() ?? [];
        return children.SelectMany(child => child.Descendants()).Prepend(this);
    }

    public JsonNode? ToJson()
    {
        if (Sequence is not null) return new JsonArray([.. Sequence.Select(item => item.ToJson())]);
        if (Mapping is null) return Scalar;
        return new JsonObject(Mapping.Select(pair => KeyValuePair.Create(pair.Key, pair.Value.ToJson())));
    }

    public override string ToString() => Describe($"{ToJson()}");
}
