namespace Hive.Network;

/// <summary>
/// The bit in a connection's mark that identifies calls to Services from outside the pod network.
/// </summary>
internal static class ServiceMark
{
    public const string Outside = "0x00400000";

    /// <summary>The mark of a socket whose call no rule of this node translates, so that it takes the way of a visitor.</summary>
    public const string AsVisitor = "0x00800000";

    /// <summary>All bits except <see cref="Outside"/>. They belong to other programs.</summary>
    public const string Others = "0xffbfffff";
}
