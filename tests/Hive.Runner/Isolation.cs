namespace Hive.Runner;

/// <summary>How <c>tests/isolated</c> gives each host its own namespaces on this machine.</summary>
internal enum Isolation
{
    /// <summary>The machine allows none. The hosts share its network and files.</summary>
    None,

    /// <summary>As an ordinary user of a user namespace, also in a run of root.</summary>
    User,

    Root,
}
