namespace Hive.Network.Sharing;

/// <summary>A number of slots, of which each party may take three quarters of what the others have left. Thread-safe.</summary>
internal sealed class FairSlots(int count)
{
    private const int HeldForEachFree = 3;

    private readonly Dictionary<string, int> _held = new(StringComparer.Ordinal);
    private int _free = count;

    public bool TryTake(string party)
    {
        lock (_held)
        {
            int held = _held.GetValueOrDefault(party);
            if (held >= _free * HeldForEachFree) return false;
            _held[party] = held + 1;
            _free--;
            return true;
        }
    }

    public void Return(string party)
    {
        lock (_held)
        {
            Invariant.Check(_held.ContainsKey(party));
            if (--_held[party] == 0) _held.Remove(party);
            _free++;
        }
    }
}
