using Hive.Objects;

namespace Hive.Acme;

public enum OrderCall
{
    None,

    /// <summary>Deletes the record.</summary>
    Forget,

    /// <summary>Makes sure of the account, and finds out whether the hosts reach the cluster.</summary>
    Check,

    /// <summary>Sends a new order.</summary>
    Place,

    /// <summary>Searches for an order that may have been sent, and sends it if there is none.</summary>
    Recover,

    /// <summary>Reads the order, and does what its state asks for.</summary>
    Advance,

    /// <summary>Writes the certificate into the Secret.</summary>
    Deliver,

    /// <summary>Asks the authority when to renew.</summary>
    AskHint,
}

/// <summary>The shell stores the record if it has changed. Only then does it make the call.</summary>
public sealed record OrderStep(CertificateRecord Record, OrderCall Call = OrderCall.None)
{
    /// <summary>The hosts of a <see cref="OrderCall.Check"/>.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];
}

/// <summary>What all Secrets have in common during one round.</summary>
/// <param name="Setup">A digest of the settings and credentials.</param>
/// <param name="NewKey">Makes a private key.</param>
public sealed record OrderScene(
    DateTimeOffset Now, ClusterSettings Settings, string Setup, HostHolds Holds, IEnumerable<CertificateRecord> Records,
    Func<string> NewKey)
{
    public string Authority { get; } = AcmeSecrets.Digest(Settings.Get(AcmeSettings.Directory));

    internal HostRights Rights { get; } = new(Holds, Settings);

    internal OrderBudget Budget { get; } = new(Records, Holds, Settings, Now);

    /// <summary>Only another authority ends a pause that the authority has asked for.</summary>
    internal string InputsOf(Failed failure, Wish wish) =>
        failure.RetryAfter is null ? AcmeSecrets.Digest([Authority, Setup, wish.Attempt, .. wish.Hosts]) : Authority;
}

/// <summary>The result of an <see cref="OrderCall"/>.</summary>
public abstract record CallResult;

/// <param name="Problems">By host, for those that do not reach the cluster.</param>
public sealed record HostsChecked(IReadOnlyList<string> Hosts, IReadOnlyDictionary<string, string> Problems) : CallResult;

public sealed record Placed(string Url) : CallResult;

public sealed record Challenged(IReadOnlyList<string> Tokens) : CallResult;

public sealed record Pending(TimeSpan? RetryAfter) : CallResult;

public sealed record Issued(IssuedCertificate Certificate) : CallResult;

/// <param name="Refusal">Null if the Secret was written.</param>
public sealed record Delivered(string? Refusal) : CallResult;

/// <param name="Window">Null if the authority gives no hint.</param>
public sealed record Hinted((DateTimeOffset Start, DateTimeOffset End)? Window, TimeSpan? RetryAfter) : CallResult;

/// <param name="EndsOrder">False if the order may still succeed, as after a broken connection.</param>
/// <param name="Output">What lego has printed. It may quote credentials, so it never leaves the record.</param>
public sealed record Failed(string Cause, bool EndsOrder, TimeSpan? RetryAfter = null, string Output = "") : CallResult
{
    /// <summary>The hosts that the authority has refused. Null if it names none.</summary>
    public IReadOnlyList<string>? Hosts { get; init; }
}
