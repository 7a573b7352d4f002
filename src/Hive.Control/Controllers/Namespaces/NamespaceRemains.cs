using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>What is left in a namespace that is being deleted, as the conditions of Kubernetes.</summary>
internal sealed class NamespaceRemains
{
    private readonly SortedDictionary<string, int> _resources = new(StringComparer.Ordinal), _finalizers = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _errors = new(StringComparer.Ordinal);

    public void Add(Stored content)
    {
        string resource = content.Key.Resource.Contains('.', StringComparison.Ordinal) ? content.Key.Resource : content.Key.Resource + ".";
        _resources[resource] = _resources.GetValueOrDefault(resource) + 1;
        foreach (string name in content.Metadata.Finalizers) _finalizers[name] = _finalizers.GetValueOrDefault(name) + 1;
    }

    /// <summary>Keeps one error for each resource.</summary>
    public void AddError(in ObjectKey key, string message) => _errors.TryAdd(key.Resource, $"{key.Resource} \"{key.Name}\": {message}");

    public IReadOnlyList<NamespaceCondition> Describe(IReadOnlyList<NamespaceCondition> conditions, Time now)
    {
        string resources = string.Join(", ", _resources.Select(pair => $"{pair.Key} has {pair.Value} resource instances"));
        string finalizers = string.Join(", ", _finalizers.Select(pair => $"{pair.Key} in {pair.Value} resource instances"));
        Set("NamespaceDeletionDiscoveryFailure", (false, "ResourcesDiscovered", "All resources successfully discovered"));
        Set("NamespaceDeletionGroupVersionParsingFailure", (false, "ParsedGroupVersions", "All legacy kube types successfully parsed"));
        Set(NamespaceConditionType.NamespaceDeletionContentFailure, _errors.Count == 0
            ? (false, "ContentDeleted", "All content successfully deleted, may be waiting on finalization")
            : (true, "ContentDeletionFailed",
                $"Failed to delete all resource types, {_errors.Count} remaining: {string.Join(", ", _errors.Values)}"));
        Set(NamespaceConditionType.NamespaceContentRemaining, _resources.Count == 0
            ? (false, "ContentRemoved", "All content successfully removed")
            : (true, "SomeResourcesRemain", $"Some resources are remaining: {resources}"));
        Set(NamespaceConditionType.NamespaceFinalizersRemaining, _finalizers.Count == 0
            ? (false, "ContentHasNoFinalizers", "All content-preserving finalizers finished")
            : (true, "SomeFinalizersRemain", $"Some content in the namespace has finalizers remaining: {finalizers}"));
        return conditions;

        void Set(string type, (bool Holds, string Reason, string Message) state) => conditions = conditions.With(new NamespaceCondition
        {
            Type = type,
            Status = Conditions.StatusOf(state.Holds),
            Reason = state.Reason,
            Message = state.Message,
        }, now);
    }
}
