using System.Globalization;

namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>
/// Pod addresses from 127.64.0.0 to 127.223.255.255. All of 127/8 belongs to this machine, so
/// several pods can listen on the same port. A hash of the drone's name selects the first address,
/// so that drones on one machine use different ones.
/// </summary>
internal sealed class LoopbackAddresses
{
    private const uint Count = 65_024;
    private readonly uint _second;
    private uint _next;

    public LoopbackAddresses(string seed)
    {
        uint hash = 2166136261;
        foreach (char c in seed) hash = (hash ^ c) * 16777619;
        _second = 64 + hash % 160;
        _next = (hash >> 8) % Count;
    }

    /// <summary>Returns an address that is not in <paramref name="taken"/>.</summary>
    public string Next(IEnumerable<string> taken)
    {
        var used = new SortedSet<string>(taken, StringComparer.Ordinal);
        while (true)
        {
            _next = (_next + 1) % Count;
            // The last byte is between 1 and 254.
            string address = string.Create(CultureInfo.InvariantCulture, $"127.{_second}.{_next / 254}.{_next % 254 + 1}");
            if (!used.Contains(address)) return address;
        }
    }
}
