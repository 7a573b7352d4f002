namespace Hive.Acme;

/// <summary>The limits of sizes and times.</summary>
internal static class Bounds
{
    public const int CertificateHosts = 100, NamespaceCertificates = 1000;

    /// <summary>The hosts in the open orders of one namespace. Their tokens share one Secret with those of all others.</summary>
    public const int OpenHosts = 100;

    /// <summary>The hosts in all open orders. If their tokens did not fit into that Secret, no order could go on.</summary>
    public const int AllOpenHosts = 4000;

    /// <summary>The holds of all namespaces must fit into one Secret.</summary>
    public const int NamespaceHoldBytes = 64 * 1024, HoldBytes = 900 * 1024;

    public static readonly TimeSpan Week = TimeSpan.FromDays(7), OrderWindow = TimeSpan.FromHours(3), LongestOrder = TimeSpan.FromDays(1);

    /// <summary>Let's Encrypt issues this many certificates with the same hosts in a week. A warning comes with the third.</summary>
    public const int EqualCertificates = 5, EqualToWarn = 3;

    public static T Min<T>(T one, T other) where T : IComparable<T> => one.CompareTo(other) < 0 ? one : other;

    public static T Max<T>(T one, T other) where T : IComparable<T> => one.CompareTo(other) > 0 ? one : other;

    public static TimeSpan Clamp(TimeSpan span, TimeSpan least, TimeSpan most) => Max(least, Min(span, most));
}
