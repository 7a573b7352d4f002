using System.Net;

namespace Hive.Objects;

/// <summary>The Service <c>kube-dns</c>, at which pods ask for names.</summary>
public static class DnsService
{
    public const string Namespace = "kube-system", Name = "kube-dns";

    /// <summary>Returns the address that pods get. The Service keeps its own if <c>serviceRange</c> gets another first address.</summary>
    /// <param name="ofRange">The address for DNS in the present range. It counts while the Service is unknown.</param>
    public static IPAddress AddressOf(Service? service, IPAddress ofRange) => AddressText.Address(service?.Spec.ClusterIP ?? "") ?? ofRange;

    /// <summary>Returns all addresses at which nodes answer.</summary>
    /// <inheritdoc cref="AddressOf"/>
    public static IPAddress[] AddressesOf(Service? service, IPAddress ofRange) =>
        [.. new[] { AddressOf(service, ofRange), ofRange }.Distinct()];
}
