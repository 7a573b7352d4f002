using Hive.Objects;

namespace Hive.Admission;

internal static class ClusterGateways
{
    /// <summary>Reads the objects of Gateway API as the nodes serve them.</summary>
    public static GatewaySource Of(IClusterReader cluster)
    {
        var state = IngressState.Of(cluster.Find<Service>(IngressState.Namespace, IngressState.ServiceName));
        if (state.GatewayClasses.Count == 0) return new GatewaySource(state, (_, _) => [], _ => null);
        return GatewaySource.Of(state, RequestMatching.Kinds(cluster), cluster.All, name => cluster.Find<Namespace>("", name));
    }
}
