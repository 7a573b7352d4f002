using Hive.Objects.Contracts;

namespace Hive.Network.Segment;

/// <summary>Decides from a series of looks whether exactly one node serves an address. A move passes without a fault. Pure.</summary>
internal sealed class AddressWatch(string address)
{
    /// <summary>With five seconds between looks, this is longer than a takeover and the lease of a killed drone.</summary>
    public const int LooksOfFault = 4;

    /// <summary>A node may take an address before the others have heard of its hardware.</summary>
    private const int LooksOfStranger = 2;

    private AddressFault? _last;
    private int _looks;

    /// <summary>Returns null unless one fault has lasted.</summary>
    /// <param name="self">The name of this node if it has the address. Otherwise null.</param>
    /// <param name="callProblem">Why a call of the address has failed. Null if it has not, or if none was made.</param>
    public AddressSight? Look(string? self, ArpAnswers answers, string? callProblem)
    {
        AddressSight? seen = Judge(self is null ? answers.Members : [.. answers.Members, self], answers.Strangers, callProblem);
        _looks = seen?.Fault == _last ? _looks + 1 : 1;
        _last = seen?.Fault;
        return _looks >= (_last == AddressFault.Stranger ? LooksOfStranger : LooksOfFault) ? seen : null;
    }

    private AddressSight? Judge(IReadOnlyList<string> holders, IReadOnlyList<string> strangers, string? callProblem)
    {
        if (strangers.Count > 0) return new(address, AddressFault.Stranger, string.Join(", ", strangers));
        if (holders.Count > 1) return new(address, AddressFault.SeveralHolders, string.Join(", ", holders.Order(StringComparer.Ordinal)));
        if (holders.Count == 0) return new(address, AddressFault.NoHolder, "");
        return callProblem is null ? null : new(address, AddressFault.NoHolder, $"{holders[0]} has it, but a call fails: {callProblem}");
    }
}
