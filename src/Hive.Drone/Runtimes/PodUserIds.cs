using System.Buffers.Binary;
using System.Net;

namespace Hive.Drone.Runtimes;

/// <summary>
/// The machine's user ids for pods with a user namespace of their own. The range follows from the pod's
/// address. So pods of one machine never share ids, and nothing must be stored.
/// </summary>
internal static class PodUserIds
{
    /// <summary>The ids of each pod, as in Kubernetes.</summary>
    public const uint Count = 1 << 16;

    /// <summary>Ids from 2^31 on are not usable everywhere, because some programs store them in signed numbers.</summary>
    private const uint Ranges = 1 << 15;

    /// <summary>Returns the machine's id of the pod's root.</summary>
    /// <exception cref="InvalidOperationException">The pod has no address. It must not run with the machine's users instead.</exception>
    public static uint RootOf(string? address)
    {
        if (!IPAddress.TryParse(address?.Split(',')[0], out IPAddress? known))
        {
            throw new InvalidOperationException("a pod without an address of its own cannot have users of its own");
        }
        uint range = BinaryPrimitives.ReadUInt16BigEndian(known.GetAddressBytes().AsSpan()[^2..]) % Ranges;
        // The first range belongs to the machine's own users.
        return Math.Max(range, 1) * Count;
    }
}
