using System.Collections;

namespace Hive.Diagnoses;

/// <summary>Spends steps for each item that is enumerated, so that no rule can loop over objects for free.</summary>
internal sealed class MeteredList<T>(IEnumerable<T> items, WorkBudget budget) : IReadOnlyList<T>
{
    private readonly T[] _items = [.. items];

    public int Count => _items.Length;

    public T this[int index] => _items[index];

    public IEnumerator<T> GetEnumerator()
    {
        foreach (T item in _items)
        {
            budget.Spend(item is HiveObject value ? Cost.Of(value) : 1);
            yield return item;
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
