using Hive.Network.Nftables;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Network.Sharing;

/// <summary>
/// Gives each namespace a share of a node's rules for Services. The older Services come first. A Service is
/// weighed before anything is built for it, because its entries are a product of its lists. Pure.
/// </summary>
internal sealed class ServiceShares
{
    /// <summary>Enough for 10,000 Services with one port and three pods each.</summary>
    public const long MostEntries = 60_000;

    /// <summary>The kernel searches all sets of a table for each new one, so a set counts as this many entries.</summary>
    private const int EntriesOfSet = 30;

    public ServiceShares(IEnumerable<Service> services, IEnumerable<EndpointSlice> slices)
    {
        ILookup<string, EndpointSlice> byService = slices.ToLookup(ServiceKeys.Of, StringComparer.Ordinal);
        var used = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (Service service in services.OrderBy(one => one.Metadata.CreationTimestamp).ThenBy(one => one.Name, StringComparer.Ordinal))
        {
            long entries = EntriesOf(service, byService[ServiceKeys.Of(service)]);
            long left = MostEntries - used.GetValueOrDefault(service.Namespace);
            if (entries > left)
            {
                string text = $"its ports, times its addresses and endpoints, need {entries} entries. "
                    + $"Its namespace has {left} of {MostEntries} left";
                Refused.Add(new RefusedRule(ServiceKeys.OwnerOf(service), RuleRefusal.TooManyRules, text));
                continue;
            }
            used[service.Namespace] = MostEntries - left + entries;
            Admitted.Add(service);
        }
    }

    /// <summary>The oldest comes first.</summary>
    public List<Service> Admitted { get; } = [];

    public List<RefusedRule> Refused { get; } = [];

    private static long EntriesOf(Service service, IEnumerable<EndpointSlice> slices)
    {
        ServiceSpec spec = service.Spec;

        // A headless Service has no rules. Its names in the DNS grow only with its endpoints.
        if (spec.ClusterIP == "None") return 1 + slices.Sum(slice => slice.Endpoints.Count);

        long balancers = NodeBalancing.IsOn(service) ? 1 : service.Status.LoadBalancer.Ingress.Count;
        long addresses = 1 + spec.ExternalIPs.Count + balancers + LoadBalancerSources.Of(service).Count;

        // Each family has a table of its own.
        long backends = slices.GroupBy(slice => slice.AddressType).Select(family => family.Sum(BackendsOf)).DefaultIfEmpty().Max();
        long sets = spec.SessionAffinity == ServiceAffinity.ClientIP ? backends : 0;
        if (backends > (long)spec.Ports.Count * ServiceRuleset.LongestCascade) sets += spec.Ports.Count;
        long entries = (spec.Ports.Count * (1 + addresses)) + backends + (sets * EntriesOfSet);

        // The other ports have at most the rules of the first port once more.
        return LastingAddress.HasAllPorts(service) ? 2 * entries : entries;
    }

    private static long BackendsOf(EndpointSlice slice) =>
        (long)Math.Max(1, slice.Ports.Count) * slice.Endpoints.Sum(endpoint => endpoint.Addresses.Count);
}
