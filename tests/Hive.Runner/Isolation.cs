namespace Hive.Runner;

/// <summary>How <c>tests/isolated</c> gives each host its own namespaces on this machine.</summary>
internal enum Isolation
{
    /// <summary>The machine allows none. The hosts share its network and files.</summary>
    None,

    /// <summary>Below a user namespace, which is the same for root and for other users.</summary>
    User,

    Root,
}
