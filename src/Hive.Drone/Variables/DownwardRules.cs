using System.Globalization;
using System.Text;
using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Variables;

/// <summary>
/// Information that a pod can request about itself: fields of its object and resources of its
/// containers.
/// </summary>
public static class DownwardRules
{
    public static bool TryField(Pod pod, string path, PodFacts facts, out string? value)
    {
        if (TryKeyed(path, "metadata.labels", out string key)) value = pod.Metadata.Labels.Get(key) ?? "";
        else if (TryKeyed(path, "metadata.annotations", out key)) value = pod.Metadata.Annotations.Get(key) ?? "";
        else
        {
            value = path switch
            {
                "metadata.name" => pod.Metadata.Name,
                "metadata.namespace" => pod.Metadata.Namespace,
                "metadata.uid" => pod.Metadata.Uid,
                "metadata.labels" => Lines(pod.Metadata.Labels),
                "metadata.annotations" => Lines(pod.Metadata.Annotations),
                "spec.nodeName" or "spec.host" => facts.NodeName,
                "spec.serviceAccountName" => pod.Spec.ServiceAccountName,
                "status.hostIP" => facts.HostAddress.Primary,
                "status.hostIPs" => facts.HostAddress.ToString(),
                "status.podIP" => facts.PodAddress.Primary,
                "status.podIPs" => facts.PodAddress.ToString(),
                _ => null,
            };
        }
        return value is not null;
    }

    /// <summary>If a limit is not set, that of the pod or else what the node has for pods is used.</summary>
    public static bool TryResource(Pod pod, Container own, ResourceFieldSelector selector, PodFacts facts, out string? value)
    {
        value = null;
        Container? container = selector.ContainerName.Length == 0 || selector.ContainerName == own.Name
            ? own : PodContainers.Of(pod).FirstOrDefault(c => c.Name == selector.ContainerName);
        int dot = selector.Resource.IndexOf('.', StringComparison.Ordinal);
        if (container is null || dot < 0) return false;
        string resource = selector.Resource[(dot + 1)..];
        bool limits = selector.Resource.StartsWith("limits.", StringComparison.Ordinal);
        if ((resource is not ("cpu" or "memory" or "ephemeral-storage") && !resource.StartsWith("hugepages-", StringComparison.Ordinal))
            || (!limits && !selector.Resource.StartsWith("requests.", StringComparison.Ordinal)))
        {
            return false;
        }
        Quantity amount = limits
            ? PodLevelResources.Limit(pod.Spec, container, resource)
            : container.Resources.Requests.GetValueOrDefault(resource);
        if (limits && amount.IsZero)
        {
            amount = resource switch
            {
                "cpu" => Quantity.FromMilli(facts.NodeMilliCpu),
                "memory" => Quantity.FromBytes(facts.NodeMemoryBytes),
                "ephemeral-storage" => Quantity.FromBytes(facts.NodeStorageBytes),
                _ => amount,
            };
        }
        long divisor = selector.Divisor.IsZero ? 1000 : Math.Max(1, selector.Divisor.MilliValue);
        long units = resource == "cpu"
            ? (amount.MilliValue + divisor - 1) / divisor
            : (amount.Value + Math.Max(1, divisor / 1000) - 1) / Math.Max(1, divisor / 1000);
        value = units.ToString(CultureInfo.InvariantCulture);
        return true;
    }

    private static bool TryKeyed(string path, string map, out string key)
    {
        key = "";
        if (!path.StartsWith(map + "['", StringComparison.Ordinal) || !path.EndsWith("']", StringComparison.Ordinal)) return false;
        key = path[(map.Length + 2)..^2];
        return true;
    }

    /// <summary>
    /// One line <c>key="value"</c> for each entry. The value is quoted, so that it stays on one
    /// line.
    /// </summary>
    private static string Lines(StringMap map) => string.Join('\n', map.Select(entry => $"{entry.Key}=\"{Escaped(entry.Value)}\""));

    /// <summary>With the escapes of the language Go, which readers of these files expect.</summary>
    private static string Escaped(string value)
    {
        const string Special = "\\\"\a\b\f\n\r\t\v", Letters = "\\\"abfnrtv";
        var text = new StringBuilder();
        foreach (char c in value)
        {
            if (Special.IndexOf(c, StringComparison.Ordinal) is >= 0 and var at) text.Append('\\').Append(Letters[at]);
            else if (c is < ' ' or '\x7f') text.Append(CultureInfo.InvariantCulture, $"\\x{(int)c:x2}");
            else if (char.IsControl(c)) text.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            else text.Append(c);
        }
        return text.ToString();
    }
}
