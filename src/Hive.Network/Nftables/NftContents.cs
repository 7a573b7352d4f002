using System.Collections.Immutable;
using System.Text;

namespace Hive.Network.Nftables;

/// <summary>
/// The variable part of an nftables table: chains, sets, and elements of sets and maps. Two such
/// contents give the smallest transaction that changes one into the other. So its cost depends on
/// the changes, not on the size of the table. Pure.
/// </summary>
public sealed class NftContents
{
    private static readonly Comparer<(string Set, string Key)> ElementOrder = Comparer<(string Set, string Key)>.Create(
        (one, other) => one.Set == other.Set ? string.CompareOrdinal(one.Key, other.Key) : string.CompareOrdinal(one.Set, other.Set));

    /// <summary>The address family of the table.</summary>
    public NftFamily Family { get; init; } = NftFamily.IPv4;

    /// <summary>The rules of each chain.</summary>
    public SortedDictionary<string, ImmutableArray<string>> Chains { get; } = new(StringComparer.Ordinal);

    /// <summary>The declarations of sets that exist only together with the rules that use them.</summary>
    public SortedDictionary<string, string> Sets { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Elements by set and key. The value is empty for a set, and the target of the key for a map.
    /// </summary>
    public SortedDictionary<(string Set, string Key), string> Elements { get; } = new(ElementOrder);

    /// <summary>Adds an element unless the key exists.</summary>
    public void Claim(string set, string key, string value = "") => Elements.TryAdd((set, key), value);

    /// <summary>
    /// The transaction that changes <paramref name="before"/> to <paramref name="after"/>. Empty if
    /// they are equal.
    /// </summary>
    public static string Difference(string table, NftContents before, NftContents after)
    {
        var text = new StringBuilder();
        table = $"{after.Family.Table} {table}";
        // Objects must be created before others refer to them, and deleted after those references.
        foreach ((string name, string declaration) in after.Sets)
        {
            if (!before.Sets.ContainsKey(name)) text.Append($"add set {table} {name} {{ {declaration} }}\n");
        }
        var changed = after.Chains.Where(
            c => !before.Chains.TryGetValue(c.Key, out ImmutableArray<string> rules) || !rules.SequenceEqual(c.Value)).ToArray();
        foreach ((string name, _) in changed)
        {
            text.Append(before.Chains.ContainsKey(name) ? $"flush chain {table} {name}\n" : $"add chain {table} {name}\n");
        }
        foreach ((string name, ImmutableArray<string> rules) in changed)
        {
            foreach (string rule in rules) text.Append($"add rule {table} {name} {rule}\n");
        }
        WriteElements(text, "delete", table, before.Elements.Where(
            e => !after.Elements.TryGetValue(e.Key, out string? value) || value != e.Value));
        WriteElements(text, "add", table, after.Elements.Where(
            e => !before.Elements.TryGetValue(e.Key, out string? value) || value != e.Value));
        string[] gone = [.. before.Chains.Keys.Where(c => !after.Chains.ContainsKey(c))];
        foreach (string name in gone) text.Append($"flush chain {table} {name}\n");
        foreach (string name in gone) text.Append($"delete chain {table} {name}\n");
        foreach (string name in before.Sets.Keys.Where(s => !after.Sets.ContainsKey(s))) text.Append($"delete set {table} {name}\n");
        return text.ToString();
    }

    private static void WriteElements(
        StringBuilder text, string verb, string table, IEnumerable<KeyValuePair<(string Set, string Key), string>> elements)
    {
        foreach (var set in elements.GroupBy(e => e.Key.Set, StringComparer.Ordinal))
        {
            text.Append($"{verb} element {table} {set.Key} {{ ");
            text.AppendJoin(", ", set.Select(e => e.Value.Length > 0 ? $"{e.Key.Key} : {e.Value}" : e.Key.Key)).Append(" }\n");
        }
    }
}
