namespace Hive.Store;

/// <summary>How much of its quota a store uses.</summary>
public enum SpaceLevel : byte
{
    Plenty,

    /// <summary>At least <see cref="StoreSpace.WarningPercent"/> of the quota is used.</summary>
    Low,

    /// <summary>The quota is used up. Only writes that keep the cluster running use the reserve.</summary>
    Full,

    /// <summary>The reserve is used up, too.</summary>
    Exhausted,
}

/// <summary>The memory of a store, compared with its quota.</summary>
/// <param name="Used">Bytes of the present keys and of their decoded objects.</param>
/// <param name="History">Bytes of the history. It gets the part of the quota that is not used.</param>
/// <param name="Quota">Zero: there is none.</param>
public readonly record struct StoreSpace(long Used, long History, long Quota)
{
    public const int WarningPercent = 80;

    /// <summary>The reserve, and the history of a full store, are each the quota divided by this.</summary>
    private const int Parts = 8;

    /// <summary>
    /// The use at which the reserve begins, if that is above the quota. A store that was opened
    /// with too small a quota needs a reserve, too.
    /// </summary>
    public long ReserveFrom { get; init; }

    /// <summary>The use at which the reserve ends.</summary>
    public long Ceiling => Math.Max(Quota, ReserveFrom) + Quota / Parts;

    /// <summary>Maximum bytes of history. A full store keeps some, because watchers read it.</summary>
    public long HistoryAllowed => Math.Max(Quota - Used, Quota / Parts);

    public SpaceLevel Level =>
        Quota == 0 || Used < Quota / 100 * WarningPercent ? SpaceLevel.Plenty
        : Used < Quota ? SpaceLevel.Low
        : Used < Ceiling ? SpaceLevel.Full
        : SpaceLevel.Exhausted;

    /// <summary>As in "52 of 64 MiB".</summary>
    public override string ToString() => $"{Used >> 20} of {Quota >> 20} MiB";
}
