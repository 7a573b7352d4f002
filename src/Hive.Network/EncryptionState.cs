using Hive.Network.Encryption;

namespace Hive.Network;

/// <summary>What the other parts of a node's network must know about <see cref="EncryptedNetwork"/>.</summary>
internal sealed class EncryptionState
{
    /// <summary>See <see cref="TunnelPlan.Ways"/>. Null while encryption is off. A change makes a new instance.</summary>
    public IReadOnlyDictionary<string, string>? Ways { get; set; }

    /// <summary>The public key and the UDP port. Null unless the device and both guards work.</summary>
    public Tuple<string, int>? Applied { get; set; }

    /// <summary>Empty if encryption works or is off.</summary>
    public string Problem { get; set; } = "";

    /// <summary>True if encryption is on, and neither guard could be written.</summary>
    public bool IsUnguarded { get; set; }

    /// <summary>The port that the machine's firewall must open. Zero for none.</summary>
    public int Port { get; set; }
}
