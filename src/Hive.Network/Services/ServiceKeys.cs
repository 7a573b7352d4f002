using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Network.Services;

/// <summary>The key that connects Services with their endpoints: <c>namespace/name</c>.</summary>
internal static class ServiceKeys
{
    public static string Of(Service service) => $"{service.Metadata.Namespace}/{service.Metadata.Name}";

    public static RuleOwner OwnerOf(Service service) => new(nameof(Service), service.Namespace, service.Name, service.Metadata.Uid);

    public static string Of(EndpointSlice slice) => $"{slice.Metadata.Namespace}/{slice.Metadata.Labels.Get("kubernetes.io/service-name")}";
}
