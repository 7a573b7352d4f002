namespace Hive.Objects;

/// <summary>Two machines claim the name of one node, for example because a virtual machine was copied.</summary>
public static class NodeDispute
{
    /// <summary>The node's condition, which names both machines. It is also the reason in the answer to the refused machine.</summary>
    public const string Type = "NameDisputed";

    /// <summary>The address of the machine to which an administrator gives the name. It is removed when that machine has it.</summary>
    public const string ChoiceAnnotation = "hive.io/keep-machine";

    /// <summary>The condition gets a heartbeat this often while the refused machine asks.</summary>
    public const int HeartbeatSeconds = 5;

    /// <summary>The condition ends after this time without a heartbeat.</summary>
    public const int LapseSeconds = 4 * HeartbeatSeconds;

    /// <summary>Null if there is no dispute.</summary>
    public static NodeCondition? Of(Node node) => node.Status.Conditions.Find(Type);

    /// <summary>Writes the message of the condition. <see cref="IsClaimedBy"/> reads it.</summary>
    public static string Describe(string node, string? holder, string? refused) =>
        $"two machines claim node {node}:{AsHolder(holder ?? "another")}, and{AsRefused(refused)}";

    /// <summary>True if the machine at this address has the node's name, or is a party to its dispute.</summary>
    public static bool IsClaimedBy(Node node, string address)
    {
        if (address == HolderOf(node)) return true;
        string message = Of(node)?.Message ?? "";
        return message.Contains(AsHolder(address), StringComparison.Ordinal)
            || message.Contains(AsRefused(address), StringComparison.Ordinal);
    }

    /// <summary>Null if no administrator's choice waits for its machine.</summary>
    public static string? ChoiceOf(Node node) => node.Metadata.Annotations.Get(ChoiceAnnotation);

    /// <summary>The address of the machine that has the name. Null for a new or restored node.</summary>
    public static string? HolderOf(Node node) =>
        node.Status.Addresses.FirstOrDefault(address => address.Type == NodeAddressType.InternalIP)?.Address;

    private static string AsHolder(string address) => $" {address} has the name";

    private static string AsRefused(string? address) => $" {address} is refused";
}
