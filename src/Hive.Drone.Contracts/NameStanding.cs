namespace Hive.Drone.Contracts;

/// <summary>Whether this machine may act in the name of its node.</summary>
public enum NameStanding
{
    /// <summary>The queens have given it the name, or they cannot be reached.</summary>
    Acting,

    /// <summary>The queens have not decided yet. The machine keeps what runs, but starts no pod and takes no address.</summary>
    Asking,

    /// <summary>
    /// Another machine has the name, or the node was removed. This machine stops all pods, keeps their files, and holds no address.
    /// </summary>
    Refused,
}
