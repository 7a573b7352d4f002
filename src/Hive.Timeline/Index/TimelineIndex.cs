using Hive.Objects;

namespace Hive.Timeline;

/// <summary>The heads of all records, by position and by object. Not thread-safe.</summary>
public sealed class TimelineIndex
{
    /// <summary>A family with more records is read faster by passing over all of them.</summary>
    private const int SortedAtOnce = 2000;

    private readonly List<Slot> _all = [];
    private readonly Dictionary<string, ObjectFamily> _families = new(StringComparer.Ordinal);
    private int _dropped;

    /// <summary>Records up to this position have expired.</summary>
    public Position Horizon { get; private set; }

    /// <summary>The sum of <see cref="Slot.Weight"/>.</summary>
    public long Weight { get; private set; }

    public int Count => _all.Count - _dropped;

    /// <summary>Oldest first.</summary>
    public IEnumerable<Slot> All => _all.Where(slot => !slot.IsDropped);

    public Slot? Find(Position position) =>
        Search(_all, position) is var at && at < _all.Count && _all[at] is { IsDropped: false } slot && slot.Position == position
            ? slot
            : null;

    /// <summary>False if the record has expired, or a <see cref="RecordType.Thinned"/> record stands for it.</summary>
    public bool Accepts(RecordHead head)
    {
        if (head.Position <= Horizon) return false;
        if (ThinningOf(head.Key) is not { } thinned) return true;
        return thinned.Position < head.Position
            || (thinned.Position == head.Position && head.Type == RecordType.Thinned && head.Key == thinned.Key);
    }

    /// <summary>Adds a record if it is accepted. It replaces the one at its position.</summary>
    public void Add(RecordHead head, Place place)
    {
        if (!Accepts(head)) return;
        (string prefix, string name) = Split(head.Key);
        if (Find(head.Position) is { } replaced) Drop([replaced]);
        if (head.Type == RecordType.Thinned && _families.TryGetValue(prefix, out ObjectFamily? thinned))
        {
            IEnumerable<Slot> slots = name.Length == 0 ? thinned.Objects.Values.SelectMany(of => of) : Of(head.Key);
            Drop([.. slots.Where(slot => slot.Position <= head.Position)]);
        }
        if (!_families.TryGetValue(prefix, out ObjectFamily? family)) _families[prefix] = family = new ObjectFamily(prefix);
        if (!family.Objects.TryGetValue(name, out List<Slot>? own)) family.Objects[name] = own = new List<Slot>(1);
        var added = new Slot(head, family, own is [var first, ..] ? first.Name : name, place);
        own.Insert(Search(own, head.Position), added);
        Weight += added.Weight;
        int at = Search(_all, head.Position);
        if (at < _all.Count && _all[at].Position == head.Position) (_all[at], _dropped) = (added, _dropped - 1);
        else _all.Insert(at, added);
    }

    /// <summary>Drops the records up to a position for good.</summary>
    public void Expire(Position horizon)
    {
        if (horizon <= Horizon) return;
        Horizon = horizon;
        Drop([.. All.TakeWhile(slot => slot.Position <= horizon)]);
    }

    /// <summary>Drops the records after a position, so that others can take their place.</summary>
    public void DropAfter(Position position)
    {
        Drop([.. All.Where(slot => slot.Position > position)]);
        if (Horizon > position) Horizon = position;
    }

    public void Drop(IReadOnlyList<Slot> slots)
    {
        foreach (Slot slot in slots.Where(slot => !slot.IsDropped))
        {
            slot.IsDropped = true;
            Weight -= slot.Weight;
            _dropped++;
        }
        foreach ((ObjectFamily family, string name) in slots.Select(slot => (slot.Family, slot.Name)).Distinct())
        {
            if (!family.Objects.TryGetValue(name, out List<Slot>? own)) continue;
            own.RemoveAll(slot => slot.IsDropped);
            if (own.Count == 0) family.Objects.Remove(name);
            if (family.Objects.Count == 0) _families.Remove(family.Prefix);
        }
        if (_dropped > _all.Count / 8) _dropped -= _all.RemoveAll(slot => slot.IsDropped);
    }

    /// <summary>The records of a key, oldest first.</summary>
    public IReadOnlyList<Slot> Of(string key) => SlotsOf(key) ?? [];

    /// <summary>The versions of a key around a revision: the last one up to it, and the first one after it.</summary>
    public (Slot? Last, Slot? Next) VersionsAround(string key, long revision)
    {
        if (SlotsOf(key) is not { } own) return default;
        int at = Search(own, Position.After(revision));
        return (at == 0 || own.FindLastIndex(at - 1, slot => slot.IsVersion) is not (>= 0 and var last) ? null : own[last],
            own.FindIndex(at, slot => slot.IsVersion) is >= 0 and var next ? own[next] : null);
    }

    /// <summary>The newest record that stands for dropped ones of this key. Null if none were dropped.</summary>
    public Slot? ThinningOf(string key)
    {
        (string prefix, string name) = Split(key);
        if (!_families.TryGetValue(prefix, out ObjectFamily? family)) return null;
        Slot? own = First(name), ofFamily = First("");
        return own is null || ofFamily?.Position > own.Position ? ofFamily : own;

        Slot? First(string of) => family.Objects.GetValueOrDefault(of) is [{ Type: RecordType.Thinned } first, ..] ? first : null;
    }

    /// <summary>
    /// The keys in [start, limit) that have records, and the prefixes of thinned families that reach into
    /// it. Not sorted.
    /// </summary>
    public IEnumerable<string> KeysIn(string start, string limit) =>
        from family in _families.Values
        where family.Prefix.Length > 0 && string.CompareOrdinal(family.Prefix, limit) < 0
            && (string.CompareOrdinal(family.Prefix, start) >= 0 || start.StartsWith(family.Prefix, StringComparison.Ordinal))
        from name in family.Objects.Keys
        let key = family.Prefix + name
        where name.Length == 0 || (string.CompareOrdinal(key, start) >= 0 && string.CompareOrdinal(key, limit) < 0)
        select key;

    /// <summary>The records of a query before a position, newest first.</summary>
    public IEnumerable<Slot> Before(Position before, TimelineQuery query)
    {
        List<Slot> slots = _all;
        if (query is { Namespace: { } space, Group: { } group, Resource: { } resource, Name: { Length: > 0 } name })
        {
            string key = RegistryKeys.Of(new GroupResource(group, resource).ToString(), space, name);
            slots = SlotsOf(key) ?? [];
            if (ThinningOf(key) is { Name: "" } ofFamily) slots = [ofFamily, .. slots];
        }
        else if (query is { Namespace: { Length: > 0 } within, Group: not null, Resource: not null })
        {
            string prefix = RegistryKeys.Prefix(new GroupResource(query.Group, query.Resource).ToString(), within);
            IEnumerable<List<Slot>> objects = _families.GetValueOrDefault(prefix)?.Objects.Values ?? Enumerable.Empty<List<Slot>>();
            if (objects.Sum(own => own.Count) <= SortedAtOnce) slots = [.. objects.SelectMany(own => own).OrderBy(slot => slot.Position)];
        }
        for (int at = Search(slots, before) - 1; at >= 0 && !(slots[at].Time < query.Since); at--)
        {
            if (!slots[at].IsDropped && slots[at].Matches(query)) yield return slots[at];
        }
    }

    /// <summary>The records after a position, oldest first.</summary>
    public IEnumerable<Slot> After(Position position) =>
        _all.Skip(Search(_all, position)).Where(slot => !slot.IsDropped && slot.Position > position);

    private List<Slot>? SlotsOf(string key)
    {
        (string prefix, string name) = Split(key);
        return _families.GetValueOrDefault(prefix)?.Objects.GetValueOrDefault(name);
    }

    private static (string Prefix, string Name) Split(string key)
    {
        int name = key.LastIndexOf('/') + 1;
        return (key[..name], key[name..]);
    }

    /// <summary>The index of the first slot at or after the position.</summary>
    private static int Search(List<Slot> slots, Position position)
    {
        if (slots.Count == 0 || slots[^1].Position < position) return slots.Count;
        int low = 0, high = slots.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (slots[middle].Position < position) low = middle + 1;
            else high = middle;
        }
        return low;
    }
}
