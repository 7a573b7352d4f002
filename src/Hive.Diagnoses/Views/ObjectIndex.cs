namespace Hive.Diagnoses;

/// <summary>Finds items by a key. An item may have several keys.</summary>
internal sealed class ObjectIndex<TKey, T>(IEnumerable<T> items, Func<T, IEnumerable<TKey>> keysOf, WorkBudget budget)
    where TKey : notnull
{
    private readonly Dictionary<TKey, MeteredList<T>> _lists = items
        .SelectMany(item => budget.Each(keysOf(item)).Distinct(), (item, key) => (Item: item, Key: key))
        .GroupBy(pair => pair.Key, pair => pair.Item)
        .ToDictionary(same => same.Key, same => new MeteredList<T>(same, budget));

    public IReadOnlyList<T> this[TKey key] => _lists.TryGetValue(key, out MeteredList<T>? list) ? list : Array.Empty<T>();
}

/// <summary>Finds the items that a selector matches.</summary>
internal sealed class LabelIndex<T>
{
    private readonly MeteredList<T> _all;
    private readonly ObjectIndex<(string, string), T> _byLabel;
    private readonly Func<T, StringMap> _labelsOf;
    private readonly WorkBudget _budget;

    public LabelIndex(IEnumerable<T> items, Func<T, StringMap> labelsOf, WorkBudget budget)
    {
        (_all, _labelsOf, _budget) = (new(items, budget), labelsOf, budget);
        _byLabel = new(_all, item => NamespaceView.Pairs(labelsOf(item)), budget);
    }

    /// <summary>An empty selector matches all items.</summary>
    public IEnumerable<T> With(StringMap selector) =>
        _budget.Each(Candidates(selector), selector.Count).Where(item => NamespaceView.Selects(selector, _labelsOf(item)));

    public IEnumerable<T> Matching(LabelSelector? selector) => LabelQuery.TryCompile(selector, out LabelQuery? query)
        ? _budget.Each(selector is null ? _all : Candidates(selector.MatchLabels), Cost.Of(selector))
            .Where(item => query.Matches(_labelsOf(item)))
        : [];

    private IReadOnlyList<T> Candidates(StringMap selector) =>
        _budget.Each(NamespaceView.Pairs(selector)).Select(label => _byLabel[label]).MinBy(items => items.Count) ?? _all;
}

/// <summary>Finds the items whose selectors match a set of labels. Each is filed under the rarest label of its selector.</summary>
internal sealed class SelectorIndex<T>
{
    private static readonly (string, string) NoLabel = ("", "");

    private readonly ObjectIndex<(string, string), T> _byLabel;
    private readonly Func<T, StringMap> _selectorOf;
    private readonly WorkBudget _budget;

    public SelectorIndex(IEnumerable<T> items, Func<T, StringMap> selectorOf, WorkBudget budget)
    {
        (_selectorOf, _budget) = (selectorOf, budget);
        T[] all = [.. items];
        var uses = all.SelectMany(item => NamespaceView.Pairs(selectorOf(item))).CountBy(label => label).ToDictionary();
        (string, string) Rarest(T item) =>
            NamespaceView.Pairs(selectorOf(item)).DefaultIfEmpty(NoLabel).MinBy(label => uses.GetValueOrDefault(label));
        _byLabel = new(all, item => [Rarest(item)], budget);
    }

    public IEnumerable<T> Selecting(StringMap labels) => _budget.Each(NamespaceView.Pairs(labels).Append(NoLabel))
        .SelectMany(label => _byLabel[label]).Where(item => NamespaceView.Selects(_selectorOf(item), labels));
}
