using Hive.Objects;

namespace Hive.Admission;

/// <summary>Warns of a Service or a host port that asks for one of the <see cref="NodeBalancing.MemberPorts"/>.</summary>
public sealed class MemberPortWarning : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.IsDelete || call.Subresource.Length > 0 || ControllerWrites.IsController(call.Writer)) return null;
        IEnumerable<string> asked = call.New switch
        {
            Service { Spec.ExternalIPs.Count: > 0 } service => service.Spec.Ports.Select(NodeBalancing.KeyOf),
            Pod pod => HostPorts(pod.Spec),
            Deployment owner => HostPorts(owner.Spec.Template.Spec),
            DaemonSet owner => HostPorts(owner.Spec.Template.Spec),
            StatefulSet owner => HostPorts(owner.Spec.Template.Spec),
            _ => [],
        };
        if (asked.FirstOrDefault(NodeBalancing.MemberPorts.Contains) is { } port)
        {
            call.Warnings.Add($"the port {port} is not forwarded on the address of a node or queen, because SSH or Hive needs it");
        }
        return null;
    }

    private static IEnumerable<string> HostPorts(PodSpec pod) => pod.HostNetwork ? [] : pod.Containers.Concat(pod.InitContainers)
        .SelectMany(container => container.Ports)
        .Where(port => port.HostPort > 0)
        .Select(port => $"{port.HostPort}/{port.Protocol}");
}
