using System.Text.Json.Serialization;
using Hive.Objects;

namespace Hive.Acme;

/// <summary>What is stored for one Secret that an Ingress names or has named.</summary>
public sealed record CertificateRecord(string Namespace, string Secret, string NamespaceUid, IReadOnlyList<OrderCost> Costs)
{
    public IssuedCertificate? Certificate { get; init; }

    public OpenOrder? Order { get; init; }

    public OrderFailure? Failure { get; init; }

    /// <summary>Null if there is nothing to do.</summary>
    public OrderStatus? Status { get; init; }

    /// <summary>Null unless a limit of the authority is near.</summary>
    public string? Warning { get; init; }
}

/// <param name="Authority">The digest of the directory's address.</param>
/// <param name="Key">The private key of the coming certificate, in PEM.</param>
/// <param name="Tokens">The challenges that the nodes answer.</param>
/// <param name="Url">Null until the authority's answer is stored. The order may exist all the same.</param>
public sealed record OpenOrder(
    string Authority, IReadOnlyList<string> Hosts, bool ByDns, string Key, DateTimeOffset Begun, IReadOnlyList<string> Tokens,
    string? Url = null);

/// <summary>One order, as it counts against the authority's limits.</summary>
/// <param name="Domains">Empty for a renewal and for an order that has failed.</param>
public sealed record OrderCost(string Authority, DateTimeOffset At, IReadOnlyList<string> Domains)
{
    /// <summary>A digest of the order's hosts. Null in the records of earlier releases.</summary>
    public string? HostSet { get; init; }

    internal static string HostSetOf(IEnumerable<string> hosts) => AcmeSecrets.Digest(hosts.Order(StringComparer.Ordinal))[..16];
}

/// <param name="Inputs">A digest of what may have caused the failure. The pause ends when that changes.</param>
public sealed record OrderFailure(Failed Last, int Count, DateTimeOffset At, DateTimeOffset RetryAt, string Inputs);

/// <summary>What a leader remembers about a Secret without storing it.</summary>
public sealed record OrderMemory
{
    public HostsChecked? Check { get; init; }

    public DateTimeOffset CheckAt { get; init; }

    public DateTimeOffset PollAt { get; init; }

    public DateTimeOffset HintAt { get; init; }

    public DateTimeOffset DeliverAt { get; init; }

    /// <summary>Why the last write of the Secret was refused.</summary>
    public string? Refusal { get; init; }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, UseStringEnumConverter = true)]
[JsonSerializable(typeof(CertificateRecord))]
public sealed partial class AcmeJson : JsonSerializerContext;
