namespace Hive.Compose;

/// <summary>Translates the names by which a service is found, and how it finds others.</summary>
internal static class NameResolution
{
    /// <summary>The DNS gives a service's own pods the addresses of all its pods only if it has several lasting addresses.</summary>
    private const int AddressesOfGlobal = 2;

    public static void Translate(ServiceScope service, ServicePorts ports)
    {
        string[] aliases = [.. NamesOf(service)
            .Select(name => name.ToLowerInvariant())
            .Except([service.Name])
            .Order(StringComparer.Ordinal)];
        StringMap annotations = NetworkAnnotationsOf(service);
        if (aliases.Length > 0) annotations = annotations.With(DnsAliases.Annotation, string.Join(',', aliases));
        if (aliases.Length > DnsAliases.Most) throw service.Source.Mistake($"has more than {DnsAliases.Most} aliases");
        string[] addresses = AddLastingAddresses(service);
        bool usesAddresses = addresses.Length > 0 && UsesLastingAddresses(service);
        if (usesAddresses) annotations = annotations.With(LastingAddress.Annotation, string.Join(',', addresses));

        // With several replicas, a pod must get the addresses of the others too, so its hosts file cannot have the names.
        if (usesAddresses && addresses.Length == 1)
        {
            string ownNames = string.Join(',', aliases.Prepend(service.Name));
            service.PodAnnotations = service.PodAnnotations.With(LastingAddress.OwnNamesAnnotation, ownNames);
        }
        service.Add(service.Name, new Service { Metadata = new() { Annotations = annotations }, Spec = SpecOf(service, ports) });
        service.Pod = service.Pod with
        {
            Hostname = HostnameOf(service),
            HostAliases = [.. HostsOf(service)],
            DnsConfig = ResolverOf(service),
        };
    }

    /// <summary>
    /// Programs such as nginx resolve a name only once. The first address exists even if no name leads to it,
    /// because such a program may still have it from an earlier version.
    /// </summary>
    /// <returns>The names of their Services. As under Compose, each replica has one address.</returns>
    private static string[] AddLastingAddresses(ServiceScope service)
    {
        if (Workloads.IsJob(service) || service["network_mode"]?.Text is "host" or "none") return [];
        int count = UsesLastingAddresses(service) ? CountAddresses(service) : 1;
        var spec = new ServiceSpec { Selector = service.Selector, Ports = [LastingAddress.Placeholder] };
        List<string> names = [];
        for (int number = 1; number <= count; number++)
        {
            StringMap annotations = NetworkAnnotationsOf(service).With(LastingAddress.AllPortsAnnotation, "true");
            if (count > 1) annotations = annotations.With(LastingAddress.ShareAnnotation, $"{number}/{count}");
            string name = service.Name + ComposeNames.AddressSuffix + (number > 1 ? $"-{number}" : "");
            service.Add(name, new Service { Metadata = new() { Annotations = annotations }, Spec = spec });
            names.Add(name);
        }
        return [.. names];
    }

    private static StringMap NetworkAnnotationsOf(ServiceScope service)
    {
        string[] shared = Isolation.SharedNetworksOf(service);
        return shared.Length == 0 ? StringMap.Empty : StringMap.Of((SharedNetworks.Annotation, string.Join(',', shared)));
    }

    /// <summary>The mode <c>vip</c> has an address of its own. The mode <c>dnsrr</c> changes nothing, as under Compose.</summary>
    private static bool UsesLastingAddresses(ServiceScope service) =>
        !service.Option("pod_addresses").IsOn() && service["deploy"]?["endpoint_mode"]?.Text != "vip";

    private static int CountAddresses(ServiceScope service)
    {
        int count = service.IsGlobal ? AddressesOfGlobal : Math.Clamp(service.Replicas, 1, LastingAddress.MostAddresses);
        if (service.IsGlobal || service.Replicas > count)
        {
            service.Remarks.Warn(service.Source,
                $"its pods share {count} lasting addresses. If a caller must find each pod, add x-hive: {{pod_addresses: true}}");
        }
        return count;
    }

    /// <summary>As under Compose, the name leads to the pods themselves: to every port, and also while they are unhealthy.</summary>
    private static ServiceSpec SpecOf(ServiceScope service, ServicePorts ports)
    {
        Element? mode = service["deploy"]?["endpoint_mode"];
        if (mode?.OneOf("vip", "dnsrr") != "vip")
        {
            return new() { Selector = service.Selector, ClusterIP = "None", PublishNotReadyAddresses = true };
        }
        if (service.Option("pod_addresses").IsOn()) throw mode.Mistake("excludes pod_addresses. Remove one of them");
        if (!ports.All.Any()) throw mode.Mistake("a lasting address has only the ports of expose and ports. Name one");
        return new() { Selector = service.Selector, Ports = [.. ports.All.Select(port => port.ServedAt(port.Number))] };
    }

    private static IEnumerable<string> NamesOf(ServiceScope service)
    {
        yield return service.Source.Key;
        if (service["container_name"] is { } container) yield return container.Text;

        // Docker's name of the container tells apart the services of several projects that have the same name.
        bool isShared = Isolation.SharedNetworksOf(service).Length > 0;
        if (isShared && service["container_name"] is null) yield return $"{service.Project.Source.Name}-{service.Source.Key}-1";
        if (service["hostname"] is { } hostname) yield return hostname.Text;
        foreach (string alias in service.Source.EntriesOf("networks").SelectMany(network => network.TextsOf("aliases"))) yield return alias;
        foreach (string link in service.Project.Services.SelectMany(other => other.Source.TextsOf("links")))
        {
            if (link.Split(':') is [var target, var alias] && target == service.Source.Key) yield return alias;
        }
    }

    private static string HostnameOf(ServiceScope service)
    {
        if (service["hostname"] is not { Text.Length: > 0 } written) return "";
        if (Names.Label(written.Text) is null) return written.Text;
        string name = ComposeNames.Of(written.Text.Split('.')[0]);
        service.Remarks.Warn(written, $"the container calls itself {name}. Other services find it by the whole name");
        return name;
    }

    private static IEnumerable<HostAlias> HostsOf(ServiceScope service)
    {
        foreach (var entries in service.Source.ItemsOf("extra_hosts").GroupBy(entry => entry.Text.Split('=')[1]))
        {
            if (AddressText.Address(entries.Key) is null) throw entries.First().Mistake($"Hive needs an IP address, not {entries.Key}");
            yield return new() { Ip = entries.Key, Hostnames = [.. entries.Select(entry => entry.Text.Split('=')[0].ToLowerInvariant())] };
        }
    }

    private static PodDNSConfig? ResolverOf(ServiceScope service)
    {
        if (service["dns"] is { } servers)
        {
            service.Remarks.Warn(servers, "has no effect: the setting dnsForwarders names the servers for all pods");
        }
        string[] searches = service.Source.TextsOf("dns_search");
        PodDNSConfigOption[] options = [.. service.Source.TextsOf("dns_opt")
            .Select(option => option.Split(':', 2))
            .Select(sides => new PodDNSConfigOption { Name = sides[0], Value = sides.ElementAtOrDefault(1) })];
        return searches.Length + options.Length == 0 ? null : new() { Searches = searches, Options = options };
    }
}
