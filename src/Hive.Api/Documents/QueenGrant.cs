namespace Hive.Api.Documents;

/// <summary>
/// Everything that a machine needs to become a queen. It includes the authority's key, and
/// therefore gives full control of the cluster.
/// </summary>
/// <param name="Cluster">The cluster file without drones.</param>
/// <param name="Ca">The authority's certificate (PEM).</param>
/// <param name="AccountsCertificate">Together with <paramref name="AccountsKey"/>, the key pair for
/// signing service account tokens.</param>
/// <param name="EncryptionKeys">The keys with which Secrets are encrypted in the store.</param>
public sealed record QueenGrant(
    string Cluster, string Ca, string CaKey, string AccountsCertificate, string AccountsKey, string EncryptionKeys);

/// <summary>The queen that wants to join. Machines of earlier releases send nothing.</summary>
/// <param name="Peer">Its address for the other queens.</param>
/// <param name="Drone">The name of a drone on the same machine. Null for none.</param>
public sealed record QueenJoinRequest(string? Name, string? Peer, string? Drone);
