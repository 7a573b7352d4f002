using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>
/// The resources that the API server currently serves: built-in kinds and established custom
/// resources. A custom resource is served from the revision at which it becomes established.
/// </summary>
public sealed class ServedResources : IDisposable
{
    private static readonly KindDefinition Definitions = KindOf<CustomResourceDefinition>.Definition;

    private readonly Published<ResourceCatalog> _catalog;

    /// <param name="establishes">A new definition is served at once. For a branch, in which no controller runs.</param>
    public ServedResources(IQueen queen, ObjectStorage storage, bool establishes = false) =>
        _catalog = new Published<ResourceCatalog>(queen, [Definitions.StoragePrefix("")], at => Make(storage, at, establishes));

    public ResourceCatalog Current => _catalog.Current;

    /// <inheritdoc cref="Published{T}.Changed"/>
    public Task Changed => _catalog.Changed;

    public void Dispose() => _catalog.Dispose();

    private static CustomResourceDefinition Established(CustomResourceDefinition definition) => definition with
    {
        Status = definition.Status with
        {
            AcceptedNames = definition.Spec.Names,
            Conditions = [new() { Type = CustomResourceDefinitionConditionType.Established, Status = ConditionStatus.True }],
        },
    };

    private static ResourceCatalog Make(ObjectStorage storage, StoreSnapshot at, bool establishes)
    {
        CustomKind[] custom = [.. storage.Scan<CustomResourceDefinition>(at, "")
            .SelectMany(definition =>
                CustomKind.Of(establishes && definition.Status.Conditions.Count == 0 ? Established(definition) : definition))];
        return custom.Length == 0 ? KindCatalog.BuiltIn : KindCatalog.BuiltIn.With(custom);
    }
}
