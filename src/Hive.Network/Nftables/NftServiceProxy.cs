using System.Net;
using System.Net.Sockets;
using Hive.Network.Services;
using Hive.Objects.Contracts;

namespace Hive.Network.Nftables;

/// <summary>
/// The node's service proxy in the kernel, for one address family. Each change is one transaction that contains only the
/// differences.
/// </summary>
public sealed class NftServiceProxy : IServiceProxy
{
    private readonly NftFamily _family;
    private readonly NftTable _table;
    private readonly FlowTranslations _flows;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private ServiceTable? _wanted;

    private NftServiceProxy(NodeNames names, AddressFamily family, Repairs repairs)
    {
        _family = NftFamily.Of(family);
        _table = new NftTable(_family, names.Table("services"), ServiceRuleset.Skeleton(names, _family), repairs);
        _flows = new FlowTranslations(family);
    }

    public string Name => "nftables";

    /// <inheritdoc cref="NftTable.Refused"/>
    public IReadOnlyList<RefusedRule> Refused => _table.Refused;

    public AddressFamily Family => _family.Family;

    /// <summary>
    /// Tests the kernel with an empty transaction. Returns a reason instead of a proxy if nftables
    /// cannot be used. The rules of an earlier process stay in force.
    /// </summary>
    public static async Task<(NftServiceProxy? Proxy, string? Problem)> TryCreateAsync(
        NodeNames names, CancellationToken cancellation, AddressFamily family = AddressFamily.InterNetwork, Repairs? repairs = null)
    {
        string? problem = await NftCommand.ProbeAsync($"table {NftFamily.Of(family).Table} {names.Table("services")}\n", cancellation);
        return problem is null ? (new NftServiceProxy(names, family, repairs ?? new Repairs()), null) : (null, problem);
    }

    public ValueTask<string?> ApplyAsync(ServiceTable table, CancellationToken cancellation) => KeepAsync(table, cancellation);

    /// <summary>Writes the last table again if another program has damaged it. Returns null, or what failed and why.</summary>
    public ValueTask<string?> RepairAsync(CancellationToken cancellation) => KeepAsync(null, cancellation);

    private async ValueTask<string?> KeepAsync(ServiceTable? next, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            _wanted = next ?? _wanted;
            if (_wanted is null) return null;
            if (next is null && !_table.Check()) return _flows.ForgetHalfOpen();
            HashSet<RuleOwner> owners = [.. _wanted.Rules.Select(rule => rule.Owner).OfType<RuleOwner>()];
            return await _table.ApplyAsync(owners, included => ServiceRuleset.Write(_wanted.Only(included)), cancellation)
                ?? _flows.Apply(FrontsOf(_wanted), _table.WholeWrites);
        }
        finally
        {
            _turn.Release();
        }
    }

    private static Dictionary<Front, IPEndPoint[]> FrontsOf(ServiceTable table)
    {
        var fronts = new Dictionary<Front, IPEndPoint[]>();
        foreach (ServicePortRule rule in table.Rules.Where(rule => rule.Transport != Transport.Sctp))
        {
            bool isTcp = rule.Transport == Transport.Tcp;
            IPEndPoint[] backends = [.. rule.Backends.Select(backend => new IPEndPoint(backend.Address, backend.Port))];
            foreach (IPAddress address in rule.ClusterAddresses.Concat(rule.ExternalAddresses).Concat(rule.BalancerAddresses))
            {
                fronts.TryAdd(new Front(address, rule.Port, isTcp), backends);
            }
            if (rule.NodePort != 0) fronts.TryAdd(new Front(null, rule.NodePort, isTcp), backends);
        }
        foreach (ServicePortRule rule in table.Rules) AddFrontsOfOtherPorts(fronts, rule);
        return fronts;
    }

    private static void AddFrontsOfOtherPorts(Dictionary<Front, IPEndPoint[]> fronts, ServicePortRule rule)
    {
        if (rule.BackendsOfOtherPorts is not { } others) return;
        IPEndPoint[] backends = [.. others.Select(backend => new IPEndPoint(backend.Address, Front.Wildcard))];
        foreach (IPAddress address in rule.ClusterAddresses)
        {
            fronts.TryAdd(new Front(address, Front.Wildcard, IsTcp: true), backends);
            fronts.TryAdd(new Front(address, Front.Wildcard, IsTcp: false), backends);
        }
    }

    /// <summary>
    /// Removes the table, which ends all calls to Services. Without this call the table stays,
    /// because pods continue to run without their drone.
    /// </summary>
    public Task RemoveAsync() => _table.RemoveAsync();

    public ValueTask DisposeAsync()
    {
        _turn.Dispose();
        return ValueTask.CompletedTask;
    }
}
