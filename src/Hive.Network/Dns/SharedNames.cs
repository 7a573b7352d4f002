using Hive.Objects;

namespace Hive.Network.Dns;

/// <summary>The names that a namespace knows from its <see cref="SharedNetworks"/>. Pure.</summary>
internal sealed class SharedNames
{
    private readonly ILookup<string, string> _networksOfSpace;
    private readonly ILookup<(string Network, string Name), Service> _members;

    public SharedNames(IEnumerable<Service> services, IEnumerable<Namespace> namespaces)
    {
        _networksOfSpace = namespaces
            .SelectMany(SharedNetworks.Of, (space, network) => (Space: space.Name, Network: network))
            .ToLookup(one => one.Space, one => one.Network, StringComparer.Ordinal);
        _members = services
            .SelectMany(NamesOf, (service, name) => (Service: service, Name: name))
            .ToLookup(one => one.Name, one => one.Service);
    }

    /// <summary>Returns the Services with a name or an alias in all networks of the namespace.</summary>
    public IEnumerable<Service> Find(string space, string name) => _networksOfSpace[space].SelectMany(network => _members[(network, name)]);

    private IEnumerable<(string Network, string Name)> NamesOf(Service service)
    {
        IEnumerable<string> networks = SharedNetworks.Of(service).Intersect(_networksOfSpace[service.Namespace]);
        return networks.SelectMany(_ => DnsAliases.Of(service).Prepend(service.Name), (network, name) => (network, name));
    }
}
