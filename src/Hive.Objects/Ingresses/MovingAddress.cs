namespace Hive.Objects;

/// <summary>An address of the proxy for which one node at a time answers.</summary>
/// <param name="Holders">The node that answers for the address, and then the nodes that stand by.</param>
/// <param name="FormerHolder">The previous holder, while it may still have connections. Empty otherwise.</param>
public sealed record MovingAddress(string Address, IReadOnlyList<string> Holders, string FormerHolder)
{
    /// <summary>Reads the form of <see cref="ToString"/>. Returns null if the text is malformed.</summary>
    public static MovingAddress? Read(string text) => text.Split('/') is [var address, var holders, var former, ..]
        ? new(address, holders.Split(' ', StringSplitOptions.RemoveEmptyEntries), former)
        : null;

    public override string ToString() => $"{Address}/{string.Join(' ', Holders)}/{FormerHolder}";
}
