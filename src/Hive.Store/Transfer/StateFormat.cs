namespace Hive.Store.Transfer;

/// <summary>
/// The format in which a whole state is transferred: a sequence of items, each with a tag and its
/// fields, divided into chunks between items. The header is first and the trailer last. Live and
/// superseded records are in key order.
/// </summary>
internal static class StateFormat
{
    /// <summary>
    /// Raise this number when the format changes, or any limit that affects the result of apply.
    /// </summary>
    public const ulong Version = 2;

    /// <summary>
    /// The older format, without a limit on the number of kept revisions. It is used as long as no
    /// such limit is set, so that older versions can read it. They refuse the newer format instead
    /// of misreading it.
    /// </summary>
    public const ulong WithoutRevisionBound = 1;

    public static ulong VersionFor(Retention retention) => retention.Revisions == 0 ? WithoutRevisionBound : Version;

    public const byte Header = 1, Live = 2, Past = 3, Stamp = 4, Nothing = 5, Lease = 6, Hidden = 7, Request = 8, Trailer = 9, Record = 10;

    /// <summary>Has the fields of a lease. It is a kind of its own, because an earlier queen would never end it.</summary>
    public const byte Session = 11;

    /// <inheritdoc cref="Session"/>
    public const byte ClientSession = 12;
}
