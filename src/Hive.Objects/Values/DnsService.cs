using System.Net;

namespace Hive.Objects;

/// <summary>The Service <c>kube-dns</c>, at which pods ask for names.</summary>
public static class DnsService
{
    public const string Namespace = "kube-system", Name = "kube-dns";

    /// <summary>
    /// Returns the addresses at which nodes answer, that of the Service first. There are two after
    /// <c>serviceRange</c> has got another first address, because the Service keeps its own.
    /// </summary>
    /// <param name="ofRange">The address for DNS in the present range. Pods get it while the Service is unknown.</param>
    public static IPAddress[] AddressesOf(Service? service, IPAddress ofRange)
    {
        IPAddress? stored = AddressText.Address(service?.Spec.ClusterIP ?? "");
        return stored is null || stored.Equals(ofRange) ? [ofRange] : [stored, ofRange];
    }
}
