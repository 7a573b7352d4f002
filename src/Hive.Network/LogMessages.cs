using Microsoft.Extensions.Logging;

namespace Hive.Network;

/// <summary>All log messages of a node's network.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Pod network: pods get addresses of {Range}")]
    public static partial void PodRange(this ILogger log, System.Net.IPNetwork range);

    [LoggerMessage(Level = LogLevel.Information, Message = "Pod network: connected to {Ways}")]
    public static partial void Ways(this ILogger log, string ways);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Pod network: another cluster on this machine uses the addresses {Range} for its pods too, so connections to pods on other machines may reach the wrong cluster. Set a different \"podRange\" in the cluster file of new clusters")]
    public static partial void RangeShared(this ILogger log, System.Net.IPNetwork range);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Network: restored what another program had removed or changed: {What}")]
    public static partial void Repaired(this ILogger log, string what);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Pod network: the interface {Link} was not restored: {Problem}")]
    public static partial void LinkNotRestored(this ILogger log, string link, string problem);

    [LoggerMessage(Level = LogLevel.Information,
        Message = "Network: removed the addresses, routes and rules of {Node} of another cluster, because its folder {Folder} is gone")]
    public static partial void LeftoversRemoved(this ILogger log, string node, string folder);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Network: this drone is not recorded in {Folder}, so its rules stay if its data folder is deleted: {Problem}")]
    public static partial void OwnerNotRecorded(this ILogger log, string folder, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Network: cannot store {What} for a start without queens: {Problem}")]
    public static partial void StateNotKept(this ILogger log, string what, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "Network: no queen has answered yet, so the stored {Collection} is used")]
    public static partial void StateRecalled(this ILogger log, string collection);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Pod network: {Problem}")]
    public static partial void PathsBroken(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "Pod network: no path to a ready node fails any more")]
    public static partial void PathsWork(this ILogger log);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Pod network: the machine's firewall may block DNS for pods: {Problem}")]
    public static partial void FirewallNotOpened(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Pod network: {Problem}")]
    public static partial void FlowsKept(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Network policies: {Namespace}/{Policy} has the invalid range {Range}, whose ipBlock allows nothing")]
    public static partial void PolicyRangeInvalid(this ILogger log, string @namespace, string policy, string range);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Pod network: not ready: {Problem}")]
    public static partial void PodNetworkNotReady(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Pod network: pods use the container runtime's own network and can be reached only from this machine, because Hive cannot create networks here: {Problem}")]
    public static partial void NoPodNetwork(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Services: only node ports work, through a proxy in this process, because nftables cannot be used here: {Problem}")]
    public static partial void ServicesByUserspace(this ILogger log, string? problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Services: {Proxy} rejected the new rules, and will be tried again: {Problem}")]
    public static partial void ProxyRefused(this ILogger log, string proxy, string problem);

    [LoggerMessage(Level = LogLevel.Error, Message = "Network policies: a change could not be applied, and will be tried again: {Problem}")]
    public static partial void PoliciesRefused(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Nodes that get no traffic from here, because they fell silent while no queen answered: {Nodes}")]
    public static partial void DeadNodesChanged(this ILogger log, string nodes);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Network policies: they are in force, but cannot be kept for the drone's next start: {Problem}")]
    public static partial void PoliciesNotKept(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Load balancers: this node cannot announce an address, and will try again: {Problem}")]
    public static partial void AddressNotAnnounced(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Load balancers: cannot serve the health checks of Services: {Problem}")]
    public static partial void HealthChecksClosed(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Ingress: some ports cannot be used, and will be tried again: {Problem}")]
    public static partial void IngressPortTaken(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Ingress: the Secret {Namespace}/{Secret} contains no valid certificate, so the last valid one stays in use: {Problem}")]
    public static partial void CertificateUnusable(this ILogger log, string @namespace, string secret, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Network: an object of {Collection} cannot be read and is ignored: {Problem}")]
    public static partial void ObjectUnreadable(this ILogger log, string collection, string problem);

    [LoggerMessage(Level = LogLevel.Error,
        Message = "DNS: the node's server cannot listen on {Address}, so pods cannot resolve names: {Problem}")]
    public static partial void DnsNotStarted(this ILogger log, string address, string problem);

    [LoggerMessage(Level = LogLevel.Error, Message = "DNS: a query failed unexpectedly. Further such failures are not logged")]
    public static partial void DnsQueryFailed(this ILogger log, Exception failure);

    [LoggerMessage(Level = LogLevel.Information, Message = "Network: the drone cannot enlarge the conntrack table: {Problem}")]
    public static partial void FlowTableSmall(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Network: {Problem}")]
    public static partial void FlowTableCrowded(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "Ingress: this node {State} answers for {Address}")]
    public static partial void IngressAddressMoved(this ILogger log, string state, System.Net.IPAddress address);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Ingress: the connections of the address's former holder are reset: {Problem}")]
    public static partial void ConnectionsNotHandedOver(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Encrypted network: {Problem}")]
    public static partial void EncryptionFails(this ILogger log, string problem);
}
