using System.Security.Cryptography;
using System.Text;

namespace Hive.Objects;

/// <summary>The Secrets in which the leader keeps the state of ACME, and what drones and diagnoses read from them.</summary>
public static class AcmeSecrets
{
    public const string Namespace = "kube-system";

    /// <summary>Written by the administrator: the external account, and the variables of the DNS provider.</summary>
    public const string Credentials = "hive-acme";

    public const string Account = "hive-acme-account", Hosts = "hive-acme-hosts", RecordPrefix = "hive-acme-for-";

    /// <summary>The answers to challenges, by token. It exists exactly while ACME is on.</summary>
    public const string Challenges = "hive-acme-challenges";

    public const string ChallengePath = "/.well-known/acme-challenge/";

    /// <summary>A new value of this annotation of an Ingress ends the pause after a failed order.</summary>
    public const string RetryAnnotation = "hive.io/acme-retry";

    public static bool IsReserved(string space, string name) =>
        space == Namespace && (name == Credentials || name.StartsWith(Credentials + "-", StringComparison.Ordinal));

    /// <summary>The name of the record for a Secret that an Ingress names.</summary>
    public static string RecordOf(string space, string secret) => RecordPrefix + Digest(space, secret)[..32];

    public static string Digest(params IEnumerable<string> parts) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))));

    /// <summary>True if an Ingress or a Secret says that its certificate comes from elsewhere.</summary>
    public static bool IsLeftToOthers(HiveObject value) => value.Metadata.Annotations.Get("hive.io/acme") == "false"
        || value.Metadata.Annotations.Keys.Any(key => DnsNames.IsIn(key.Split('/')[0], "cert-manager.io"));
}

public enum OrderPhase
{
    Ordering,
    Waiting,
    Failing,
}

/// <summary>Why a Secret does not have the certificate that it should. The readers of its Ingress may see this.</summary>
/// <param name="IsServed">True if the Secret still has a valid certificate for all hosts.</param>
public sealed record OrderStatus(OrderPhase Phase, string Cause, string Remedy, bool IsServed = false, DateTimeOffset Since = default)
{
    public const string Key = "status";

    /// <summary>The entry of a record that warns of an authority's limit.</summary>
    public const string WarningKey = "warning";

    /// <summary>A remedy ends with this if <see cref="AcmeSecrets.RetryAnnotation"/> ends its pause.</summary>
    public const string MayRetry = ", or when you ask for it.";

    /// <summary>In a cause, the words of admission follow this.</summary>
    public const string NotWritten = " cannot be written: ";

    /// <summary>Returns null if the record has no status.</summary>
    public static OrderStatus? Read(Secret record) =>
        IngressCertificate.TextOf(record, Key).Split('\n', 5) is [var name, var served, var time, var remedy, var cause]
        && Enum.TryParse(name, out OrderPhase phase) && uint.TryParse(time, out uint since)
            ? new(phase, cause, remedy, served == bool.TrueString, DateTimeOffset.FromUnixTimeSeconds(since))
            : null;

    public string ToText() => FormattableString.Invariant($"{Phase}\n{IsServed}\n{Since.ToUnixTimeSeconds()}\n{Remedy}\n{Cause}");
}
