using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Refuses what a confined namespace may not have. An administrator can still write such a Service or route,
/// and only an administrator can change it. In other namespaces, a host that belongs to another one gives a warning.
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
            if (call.Old is Namespace old) WarnOfChange(call, old, space);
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
            ? ConfinementChecks.Of(call.New, call.Cluster).Except(Tolerated(call)).FirstOrDefault()
            : $"use the host {host}, which belongs to another namespace. {HowToShare}";
        if (violation is null) return null;
        return Judge(call, $"the namespace {call.New.Metadata.Namespace} is confined, so it may not {violation}");
    }

    /// <summary>The violations that the object may keep through this write.</summary>
    private static IEnumerable<string> Tolerated(AdmissionCall call)
    {
        if (call.Old is not { } old) return [];
        bool mayKeep = PodSpecs.Of(old) is not null || JsonNode.DeepEquals(RoutingOf(old), RoutingOf(call.New));
        return mayKeep ? ConfinementChecks.Of(old, call.Cluster) : [];
    }

    /// <summary>The parts of an object that decide which calls it gets. A new path or port can take further ones.</summary>
    private static JsonObject RoutingOf(HiveObject item)
    {
        JsonObject routing = HiveJson.ToNode(item).AsObject();
        routing["metadata"] = item is Ingress ? routing["metadata"]?["annotations"]?.DeepClone() : null;
        routing.Remove("status");
        return routing;
    }

    private static void WarnOfChange(AdmissionCall call, Namespace old, Namespace space)
    {
        bool wasConfined = Confinement.IsConfined(old), isConfined = Confinement.IsConfined(space);
        if (isConfined && (!wasConfined || call.DryRun)) NameViolations(call, space.Name);
        if (wasConfined && !isConfined)
        {
            call.Warnings.Add($"the namespace {space.Name} is no longer confined. The label {Confinement.Key}=true confines it again");
        }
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
        if (!RouteHosts.Of(call.New).Any() || call.Old?.Metadata.DeletionTimestamp is not null) return null;
        var check = new HostCheck(call.Cluster);
        IEnumerable<string> foreign = call.New is CustomObject route
            ? check.FindForeign(route, call.Cluster.All(call.Kind, ""))
            : check.FindForeign((Ingress)call.New);
        return foreign.FirstOrDefault();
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
        if (call.Cluster.All<Node>().FirstOrDefault(DroneReleases.IsBeforeVersion03) is { } earlier)
        {
            call.Warnings.Add($"node/{earlier.Name} runs an earlier release, which does not isolate every image");
        }
    }

    private static IEnumerable<(string Name, string Text)> ViolationsIn(string space, IClusterReader cluster)
    {
        IEnumerable<(string, string)> Of<T>(Func<T, IEnumerable<string>>? check = null) where T : HiveObject =>
            from item in cluster.All<T>(space)
            where item is not (ReplicaSet or Job) || item.Metadata.OwnerReferences.Count == 0
            from text in check?.Invoke(item) ?? ConfinementChecks.Of(item, cluster)
            select ($"{KindOf<T>.Definition.Kind.ToLowerInvariant()}/{item.Name}", text);

        return
        [
            .. Of<Deployment>(), .. Of<StatefulSet>(), .. Of<DaemonSet>(), .. Of<ReplicaSet>(), .. Of<ReplicationController>(),
            .. Of<CronJob>(), .. Of<Job>(), .. Of<Service>(), .. Of<Ingress>(),
            .. Of<Ingress>(own => ContestedHosts(own, cluster).Select(host => $"share {host} with another namespace")),
            .. Of<Pod>(ConfinementChecks.OfRunning),
        ];
    }

    /// <summary>The hosts that another namespace names too, without the holder's consent.</summary>
    private static IEnumerable<string> ContestedHosts(Ingress own, IClusterReader cluster)
    {
        bool IsInvited(Ingress other) => Confinement.SharesHostsWith(own.Metadata, other.Namespace) && !IsOlder(other, own);
        IEnumerable<Ingress> rivals = cluster.All<Ingress>().Where(other => other.Namespace != own.Namespace && !IsInvited(other));
        return new HostCheck(cluster).FindForeign(own, rivals);
    }

    private static bool IsOlder(Ingress one, Ingress other) => one.Metadata.CreationTimestamp < other.Metadata.CreationTimestamp;
}
