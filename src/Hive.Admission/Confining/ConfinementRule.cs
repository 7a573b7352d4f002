using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Refuses what a confined namespace may not have. An administrator can still write such a Service or route,
/// and it then stays valid. In other namespaces, a host that belongs to another one gives a warning.
/// </summary>
public sealed class ConfinementRule : IAdmissionRule
{
    private const int MostNamed = 20;
    private const string HowToShare = $"Its holder can share it with the annotation {Confinement.ShareHosts}, "
        + "and an administrator with the setting acmeHosts";

    public Status? Admit(AdmissionCall call)
    {
        if (call.IsDelete || call.Body is not null || call.Subresource.Length > 0) return null;
        if (call.New is Namespace space)
        {
            if (Confinement.IsConfined(space) && call.Old is Namespace old && !Confinement.IsConfined(old)) NameViolations(call, space.Name);
            return null;
        }
        if (call.New.Metadata.Namespace.Length == 0 || (call.New is not Pod && ControllerWrites.IsController(call.Writer))) return null;

        string? host = FindForeignHost(call);
        if (!Confinement.IsConfined(call.Cluster.Find<Namespace>("", call.New.Metadata.Namespace)))
        {
            if (host is not null)
            {
                call.Warnings.Add($"the host {host} belongs to another namespace, whose calls this can take. {HowToShare}");
            }
            return null;
        }
        string? violation = host is null
            ? ConfinementChecks.Of(call.New, call.Cluster).Except(ConfinementChecks.Of(call.Old, call.Cluster)).FirstOrDefault()
            : $"use the host {host}, which belongs to another namespace. {HowToShare}";
        if (violation is null) return null;
        return Judge(call, $"the namespace {call.New.Metadata.Namespace} is confined, so it may not {violation}");
    }

    private static Status? Judge(AdmissionCall call, string violation)
    {
        if (call.New is Pod) return AdmissionErrors.Forbidden(call, violation);
        if (PodSpecs.Of(call.New) is not null)
        {
            call.Warnings.Add($"its pods will be refused: {violation}");
            return null;
        }
        bool isAdministrator = call.Rights?.Invoke(new AccessQuestion { Verb = "update", Resource = "namespaces" }).Allowed == true;
        if (!isAdministrator) return AdmissionErrors.Forbidden(call, $"{violation}. An administrator can write this object");
        call.Warnings.Add($"only an administrator can write this: {violation}");
        return null;
    }

    /// <summary>Each change of a route counts, because a new path or annotation can take further calls.</summary>
    private static string? FindForeignHost(AdmissionCall call)
    {
        string[] hosts = [.. RouteHosts.Of(call.New)];
        if (hosts.Length == 0 || call.Old?.Metadata.DeletionTimestamp is not null) return null;
        IEnumerable<HiveObject> routes = call.Cluster.All<Ingress>();
        if (call.New is CustomObject) routes = routes.Concat(call.Cluster.All(call.Kind, ""));
        var owners = new HostOwners(call.New.Metadata.Namespace, call.Cluster, routes, RouteHosts.ParentsOf(call.New));
        return hosts.FirstOrDefault(owners.IsForeign);
    }

    /// <summary>
    /// The confinement stops nothing that exists, so the administrator is told what stays, and what cannot
    /// be made again.
    /// </summary>
    private static void NameViolations(AdmissionCall call, string space)
    {
        string[] found = [.. ViolationsIn(space, call.Cluster).DistinctBy(one => one.Name).Select(one => $"{one.Name} may not {one.Text}")];
        call.Warnings.AddRange(found.Take(MostNamed));
        if (found.Length > MostNamed) call.Warnings.Add($"{found.Length - MostNamed} further objects break the confinement");
    }

    private static IEnumerable<(string Name, string Text)> ViolationsIn(string space, IClusterReader cluster)
    {
        IEnumerable<(string, string)> Of<T>(Func<T, IEnumerable<string>>? check = null) where T : HiveObject =>
            from item in cluster.All<T>(space)
            from text in check?.Invoke(item) ?? ConfinementChecks.Of(item, cluster)
            select ($"{KindOf<T>.Definition.Kind.ToLowerInvariant()}/{item.Name}", text);

        HashSet<string> ofOthers = [.. cluster.All<Ingress>()
            .Where(other => other.Namespace != space && !Confinement.SharesHostsWith(other.Metadata, space))
            .SelectMany(RouteHosts.Of)];
        return
        [
            .. Of<Deployment>(), .. Of<StatefulSet>(), .. Of<DaemonSet>(), .. Of<CronJob>(), .. Of<Service>(), .. Of<Ingress>(),
            .. Of<Ingress>(own => RouteHosts.Of(own).Where(ofOthers.Contains).Select(host => $"share {host} with another namespace")),
            .. Of<Pod>(ConfinementChecks.OfRunning),
        ];
    }
}
