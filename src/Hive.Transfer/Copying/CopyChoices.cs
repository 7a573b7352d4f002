namespace Hive.Transfer.Copying;

/// <summary>Which objects a rollback deletes because they were created later.</summary>
[Flags]
internal enum Pruning { None = 0, Objects = 1, Claims = 2 }

/// <summary>All that distinguishes an undelete, a rollback, a restore and an import, besides their saved objects.</summary>
internal sealed record CopyChoices
{
    /// <summary>Whether existing objects get the saved content.</summary>
    public bool Overwrites { get; init; }

    /// <summary>The saved objects are this cluster's history. So their volumes are here, and their controllers have gone on.</summary>
    public bool IsUndo { get; init; }

    /// <summary>The objects that the user has named. They are never left to a controller, and a finished Job runs again.</summary>
    public HashSet<(string Type, string Namespace, string Name)> Named { get; init; } = [];

    /// <summary>The namespaces in which an object that is not saved counts as created later.</summary>
    public HashSet<string> WholeNamespaces { get; init; } = [];

    /// <summary>Single objects that were created later, and are deleted without pruning.</summary>
    public HashSet<(string Type, string Namespace, string Name)> Surplus { get; init; } = [];

    public Pruning Pruning { get; init; }
}

/// <summary>What a plan knows of the cluster.</summary>
/// <param name="Objects">Those with the names of the saved ones, the whole namespaces, and the claims with their owners.</param>
internal sealed record PresentCluster(IReadOnlyList<SavedObject> Objects)
{
    /// <summary>False if the user may not list claims.</summary>
    public bool KnowsClaims { get; init; } = true;
}
