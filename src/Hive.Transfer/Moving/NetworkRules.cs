using System.Net;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.Transfer.Moving;

/// <summary>Says which addresses of Services change, and gives the Ingresses of a replaced controller to Hive's. Pure.</summary>
internal static class NetworkRules
{
    public static void Apply(ImportPlan plan, TargetFacts target)
    {
        SavedObject[] services = [.. target.Objects.Where(item => item.Type == "Service")];
        HashSet<string> taken = [.. services.SelectMany(service => AddressesOf(service).Concat(PortsOf(service)))];
        HashSet<(string, string, string)> present = [.. services.Select(service => service.Key)];
        bool losesTraefik = plan.Replaced.Any(one => one.Component == Components.Traefik && Components.IsOfCluster(one.Object));
        bool hasDefaultClass = plan.Objects.Where(item => item.Type == "IngressClass.networking.k8s.io")
            .Any(item => item.Annotation(HiveIngress.DefaultClassAnnotation) == "true");
        foreach (SavedObject item in plan.Objects)
        {
            if (item.Type == "Service" && !present.Contains(item.Key)) CheckService(plan, item, target, taken);
            else if (item.Type == "Ingress.networking.k8s.io") Route(plan, item, losesTraefik, hasDefaultClass);
            else if (losesTraefik && item.Group is "traefik.io" or "traefik.containo.us")
            {
                plan.Note(RemarkKind.WillNotWork, item, "Only Traefik acts on it. Use an Ingress, or install Traefik's own chart.");
            }
        }
    }

    private static IEnumerable<string> AddressesOf(SavedObject service) =>
        (service.Spec["clusterIPs"] as JsonArray ?? []).Select(address => $"{address}").Where(address => address != "None");

    private static IEnumerable<string> PortsOf(SavedObject service) => service.Spec.Items("ports").Select(port => $"{port["nodePort"]}")
        .Append($"{service.Spec["healthCheckNodePort"]}").Where(port => port is not ("" or "0"));

    private static void CheckService(ImportPlan plan, SavedObject service, TargetFacts target, HashSet<string> taken)
    {
        bool IsInRange(string text) =>
            IPAddress.TryParse(text, out IPAddress? address) && target.ServiceRanges.Any(r => r.Contains(address));
        if (AddressesOf(service).Any(address => !IsInRange(address) || taken.Contains(address)))
        {
            CopyForms.DropAddresses(service);
            plan.Note(RemarkKind.Changed, service,
                $"It gets another cluster address, because its own is taken or not in {string.Join(", ", target.ServiceRanges)}.");
        }
        var (first, last) = target.NodePorts;
        if (PortsOf(service).Any(port => taken.Contains(port) || !int.TryParse(port, out int number) || number < first || number > last))
        {
            plan.Note(RemarkKind.Changed, service,
                $"It gets another node port, because its own is taken or not in {first}-{last} (the setting nodePortRange).");
        }
        if ($"{service.Spec["ipFamilyPolicy"]}" == "RequireDualStack" && target.ServiceRanges.Count == 1
            && service.Spec["selector"] is not null)
        {
            plan.Note(RemarkKind.WillNotWork, service, "It requires IPv4 and IPv6, and serviceRange in the cluster file has one family.");
        }
        if ($"{service.Spec["type"]}" == "LoadBalancer")
        {
            plan.Note(RemarkKind.Check, service, service.Spec["loadBalancerClass"] is null
                ? "Hive gives it an outer address. If it asks for its old one, two machines answer for that until the old cluster stops."
                : "It has a loadBalancerClass, so it gets an outer address only from the controller of that class.");
        }
    }

    private static void Route(ImportPlan plan, SavedObject item, bool losesTraefik, bool hasDefaultClass)
    {
        string? name = item.Spec["ingressClassName"]?.ToString() ?? item.Annotation(HiveIngress.ClassAnnotation);
        if (losesTraefik && name == "traefik")
        {
            if (item.Annotation(HiveIngress.ClassAnnotation) is not null)
            {
                item.Metadata.Part("annotations")[HiveIngress.ClassAnnotation] = HiveIngress.ClassName;
            }
            if (item.Spec["ingressClassName"] is not null) item.Spec["ingressClassName"] = HiveIngress.ClassName;
            plan.Note(RemarkKind.Changed, item,
                $"Its class is {HiveIngress.ClassName} and not traefik. Change that in its manifest or chart values too.");
        }
        else if (name is null && !hasDefaultClass)
        {
            plan.Note(RemarkKind.Changed, item, $"It has no class, so it gets the default one, {HiveIngress.ClassName}.");
        }
        else if (name != HiveIngress.ClassName) return;
        if (HiveJson.Read<Ingress>(HiveJson.WriteNode(item.Json)).Value is not { } ingress) return;
        foreach (string refusal in IngressAnnotations.Read(ingress).Refusals)
        {
            plan.Note(RemarkKind.WillNotWork, item, $"Hive's Ingress refuses it: {refusal}");
        }
    }
}
