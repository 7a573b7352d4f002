namespace Hive.Compose;

/// <summary>Translates the limits and reservations of CPU and memory.</summary>
internal static class Limits
{
    public static void Translate(ServiceScope service)
    {
        Element? resources = service["deploy"]?["resources"];
        Element? limits = resources?["limits"], reservations = resources?["reservations"];

        long mostCpu = Agreed(limits?["cpus"], service["cpus"], TypedValues.AsMilliCpus);
        long reservedCpu = reservations?["cpus"]?.AsMilliCpus() ?? 0;
        Add(service, "cpu", Quantity.FromMilli(mostCpu), Quantity.FromMilli(reservedCpu));

        long mostBytes = Agreed(limits?["memory"], service["mem_limit"], TypedValues.AsBytes);
        long reservedBytes = Agreed(reservations?["memory"], service["mem_reservation"], TypedValues.AsBytes);
        Add(service, "memory", Quantity.FromBytes(mostBytes), Quantity.FromBytes(reservedBytes));
    }

    /// <summary>The request is written even if it is 0. Otherwise the whole limit would be reserved.</summary>
    private static void Add(ServiceScope service, string resource, Quantity limit, Quantity request)
    {
        if (limit.IsZero && request.IsZero) return;
        ResourceRequirements amounts = service.Container.Resources;
        amounts = amounts with { Requests = amounts.Requests.With(resource, request) };
        if (!limit.IsZero) amounts = amounts with { Limits = amounts.Limits.With(resource, limit) };
        service.Container = service.Container with { Resources = amounts };
    }

    private static long Agreed(Element? ofDeploy, Element? ofService, Func<Element, long> read)
    {
        if (ofService is null) return ofDeploy is null ? 0 : read(ofDeploy);
        if (ofDeploy is not null && read(ofDeploy) != read(ofService)) throw ofService.Mistake("differs from the value under deploy");
        return read(ofService);
    }
}
