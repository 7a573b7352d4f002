using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Finds a load balancer that the cluster runs itself. Only signs that need an administrator's rights count.</summary>
internal static class ForeignBalancers
{
    public const string SystemNamespace = "kube-system";

    private static readonly string[] Programs = ["metallb", "kube-vip", "purelb", "loxilb", "openelb", "cloud-controller-manager"];

    /// <summary>Describes the first sign. Returns null if there is none.</summary>
    public static string? Find(IView view)
    {
        IEnumerable<string> images = view.All<DaemonSet>(SystemNamespace).SelectMany(one => one.Value.Spec.Template.Spec.Containers)
            .Concat(view.All<Deployment>(SystemNamespace).SelectMany(one => one.Value.Spec.Template.Spec.Containers))
            .Select(container => container.Image);
        string[] names = [.. images, .. view.All<CustomResourceDefinition>().Select(one => one.Key.Name)];
        string? program = Programs.FirstOrDefault(one => names.Any(name => name.Contains(one, StringComparison.Ordinal)));
        if (program is not null) return $"the cluster has {program}";
        return view.All<Service>().Any(one => IsServedByOther(one.Value)) ? "other Services have addresses from elsewhere" : null;
    }

    private static bool IsServedByOther(Service service) =>
        service.Spec is { Type: ServiceType.LoadBalancer, LoadBalancerClass: null or "" }
        && service.Status.LoadBalancer.Ingress.Count > 0 && !NodeBalancing.IsOn(service);
}
