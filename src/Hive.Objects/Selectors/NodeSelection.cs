using System.Globalization;

namespace Hive.Objects;

/// <summary>
/// Checks node selectors. One matching term is enough. Within a term, all requirements must match.
/// A term without requirements matches nothing.
/// </summary>
public static class NodeSelection
{
    public static bool HasLabels(Node node, StringMap labels)
    {
        for (int i = 0; i < labels.Count; i++)
        {
            var (label, value) = labels.At(i);
            if (!string.Equals(node.Metadata.Labels.Get(label), value, StringComparison.Ordinal)) return false;
        }
        return true;
    }

    /// <param name="selector">Null matches every node.</param>
    public static bool Matches(Node node, NodeSelector? selector) =>
        selector is null || selector.NodeSelectorTerms.Any(term => Matches(node, term));

    public static bool Matches(Node node, NodeSelectorTerm term)
    {
        if (term.MatchExpressions.Count == 0 && term.MatchFields.Count == 0) return false;
        foreach (var requirement in term.MatchExpressions)
        {
            if (!Holds(requirement, node.Metadata.Labels.Get(requirement.Key))) return false;
        }
        foreach (var requirement in term.MatchFields)
        {
            if (!Holds(requirement, requirement.Key == "metadata.name" ? node.Metadata.Name : null)) return false;
        }
        return true;
    }

    private static bool Holds(NodeSelectorRequirement requirement, string? value) => requirement.Operator switch
    {
        NodeSelectorOperator.In => value is not null && requirement.Values.Contains(value, StringComparer.Ordinal),
        NodeSelectorOperator.NotIn => value is null || !requirement.Values.Contains(value, StringComparer.Ordinal),
        NodeSelectorOperator.Exists => value is not null,
        NodeSelectorOperator.DoesNotExist => value is null,
        NodeSelectorOperator.Gt => TryNumbers(requirement, value, out long has, out long bound) && has > bound,
        NodeSelectorOperator.Lt => TryNumbers(requirement, value, out long has, out long bound) && has < bound,
        _ => false,
    };

    private static bool TryNumbers(NodeSelectorRequirement requirement, string? value, out long has, out long bound)
    {
        bound = 0;
        return long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out has)
            && requirement.Values.Count == 1
            && long.TryParse(requirement.Values[0], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out bound);
    }
}
