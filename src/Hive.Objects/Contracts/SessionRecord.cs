using System.Globalization;

namespace Hive.Objects.Contracts;

/// <summary>
/// The value of <c>/hive/sessions/NODE</c>, which identifies the live drone of a node. The key is
/// attached to the lease.
/// </summary>
/// <param name="Lease">Lower-case hexadecimal.</param>
public sealed record SessionRecord(string NodeUid, string BootId, string Lease)
{
    /// <inheritdoc cref="SessionRequest.Address"/>
    public string? Address { get; init; }

    /// <inheritdoc cref="SessionRequest.Hardware"/>
    public string? Hardware { get; init; }

    /// <summary>Other machines that have asked for the name during this session, oldest first.</summary>
    public IReadOnlyList<string>? Claims { get; init; }

    /// <summary>The number of claims that a renewal has followed. Those machines are not this one after a reboot.</summary>
    public int? Outlived { get; init; }

    public LeaseId LeaseId => TryParseLease(Lease, out LeaseId lease) ? lease : LeaseId.None;

    public static bool TryParseLease(string text, out LeaseId lease)
    {
        bool parsed = long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long value);
        lease = new LeaseId(parsed ? value : 0);
        return parsed && value > 0;
    }
}
