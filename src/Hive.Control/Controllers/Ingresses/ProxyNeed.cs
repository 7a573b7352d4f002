namespace Hive.Control.Controllers;

/// <summary>What a route needs of a node's proxy. Drones of earlier releases lack the later ones.</summary>
internal enum ProxyNeed
{
    Any,

    /// <summary>Passwords, source ranges and external authentication.</summary>
    Guards,

    /// <summary>All that a <see cref="Objects.NodeProxy"/> serves.</summary>
    Current,
}
