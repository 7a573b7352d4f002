using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Objects;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Applying;

/// <summary>
/// Gives the lasting addresses of a removed service to the service that now has one of its names. So a proxy
/// goes on working after a rename, if the old name stays as an alias.
/// </summary>
internal sealed class InheritedAddresses(ProjectChange change)
{
    /// <summary>Lets each inherited address lead to its heir.</summary>
    public async Task HandOverAsync(KubernetesClient client, CancellationToken cancellation)
    {
        foreach (Service address in change.Live.Addresses)
        {
            if (FindHeir(address) is not { } heir) continue;
            JsonObject Labels() => new() { [ComposeNames.ServiceLabel] = heir.Name };
            var patch = new JsonObject
            {
                ["metadata"] = new JsonObject { ["labels"] = Labels() },
                ["spec"] = new JsonObject { ["selector"] = Labels() },
            };
            ApiAnswer answer = await client.PatchAsync(ObjectReader.PathOf(address), patch, KubernetesClient.MergePatch, cancellation);
            RefusalException.Demand(answer);
            Console.WriteLine($"{ObjectReader.TitleOf(address)} now leads to {heir.Name}");
        }
    }

    private static IEnumerable<string> NamesOf(Service service) => DnsAliases.Of(service).Prepend(service.Name);

    /// <summary>Finds the wanted Service that has a name of the address's former service. Returns null if there is none.</summary>
    private Service? FindHeir(Service address)
    {
        string name = LiveProject.ServiceOf(address)!;
        Service? leaving = change.Orphans.OfType<Service>().FirstOrDefault(one => one.Name == name);
        bool hasOnlyAddresses = change.Live.OfService(name).All(change.Live.Addresses.Contains);
        if (leaving is null && !hasOnlyAddresses) return null;

        string[] formerNames = leaving is null ? [name] : [.. NamesOf(leaving)];
        return change.Translation.Services
            .Select(service => service.Objects.Single(one => one.Kind == nameof(Service) && one.Name == ComposeNames.Of(service.Name)))
            .Select(manifest => VolumeObjects.Read<Service>(manifest.Document))
            .FirstOrDefault(wanted => wanted.Name != name && NamesOf(wanted).Intersect(formerNames).Any());
    }
}
