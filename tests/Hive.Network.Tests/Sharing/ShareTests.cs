using System.Collections;
using System.Net;
using System.Net.Sockets;
using FsCheck;
using FsCheck.Fluent;
using Hive.Drone.Contracts;
using Hive.Network.Nftables;
using Hive.Network.Policies;
using Hive.Network.Services;
using Hive.Network.Sharing;
using Hive.Objects;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Network.Tests.Sharing;

public sealed class ShareTests
{
    [Fact]
    public void Service_whose_lists_multiply_beyond_the_share_is_left_out_alone()
    {
        Service small = PortArbiterTests.Balancer([80]), huge = PortArbiterTests.Balancer([.. Enumerable.Range(1, 1200)]);
        huge = huge with { Metadata = huge.Metadata with { Name = "a" }, Spec = huge.Spec with { ExternalIPs = Addresses(1200) } };

        var shares = new ServiceShares([huge, small], []);

        Assert.Same(small, Assert.Single(shares.Admitted));
        Assert.Equal("a", Assert.Single(shares.Refused).Owner.Name);
    }

    [Fact]
    public void Headless_service_is_not_charged_for_rules()
    {
        Service service = PortArbiterTests.Balancer([.. Enumerable.Range(1, 40_000)]);
        service = service with { Spec = service.Spec with { Type = ServiceType.ClusterIP, ClusterIP = "None" } };

        Assert.Empty(new ServiceShares([service], []).Refused);
    }

    [Fact]
    public void Policy_beyond_the_share_closes_only_its_own_pods()
    {
        NetworkPolicyPeer[] peers = [.. Enumerable.Range(0, 1200).Select(_ => new NetworkPolicyPeer { PodSelector = new() })];

        NodePolicies planned = Plan(Policy("a", peers, 1200), Policy("b", peers[..1], 1));

        Assert.Equal([0, 1], planned.Pods.Select(pod => pod.Ingress!.Value.Length));
        Assert.Equal("a", Assert.Single(planned.Refused!.Value).Owner.Namespace);
    }

    [Fact]
    public async Task Policy_that_the_kernel_rejects_closes_only_its_own_pods_until_it_changes()
    {
        static string? Reject(NftContents rules) =>
            rules.Chains.Values.SelectMany(chain => chain).FirstOrDefault(rule => rule.Contains("1, 3, 5", StringComparison.Ordinal));
        var quarantine = new Quarantine((rules, _) => Task.FromResult(Reject(rules)));
        NftContents inForce = new();
        Task<string?> ApplyAsync(NodePolicies all) => quarantine.ApplyAsync(
            all.Rules.Select(PolicyRuleset.OwnerOf).ToHashSet(),
            included => Write(PolicyRuleset.Only(all, included)),
            rules => Task.FromResult(Reject(inForce = rules) is null ? null : "nft rejected the ruleset: no"),
            CancellationToken.None);

        Assert.Null(await ApplyAsync(Plan(Policy("a", [], 3), Policy("b", [], 1))));
        Assert.Equal("ip saddr 10.42.0.2 accept; drop", string.Join("; ", inForce.Chains["ingress/10.42.0.2"]));
        Assert.Contains("jump in/b/policy", inForce.Chains["ingress/10.42.0.3"]);
        Assert.Equal(("a", RuleRefusal.RulesRejected), quarantine.Refused.Select(one => (one.Owner.Namespace, one.Reason)).Single());

        Assert.Null(await ApplyAsync(Plan(Policy("a", [], 2), Policy("b", [], 1))));
        Assert.Empty(quarantine.Refused);
    }

    [Fact]
    public void Intervals_have_exactly_the_addresses_of_their_blocks()
    {
        Gen<IPNetwork> range = from bits in Gen.Choose(0, 6)
                               from last in Gen.Choose(0, 63)
                               select IPNetwork.Parse($"10.0.0.{last >> bits << bits}/{32 - bits}");
        var blocks = range.Zip(range.ArrayOf(3)).ArrayOf(3);
        Prop.ForAll(blocks.ToArbitrary(), given =>
        {
            bool IsAllowed(IPAddress address) =>
                given.Any(one => one.Item1.Contains(address) && !one.Item2.Any(hole => hole.Contains(address)));
            IEnumerable<int> written = AddressIntervals.Of(given, AddressFamily.InterNetwork)
                .Select(text => text.Split('-').Select(end => (int)IPAddress.Parse(end).GetAddressBytes()[3]).ToArray())
                .SelectMany(ends => Enumerable.Range(ends[0], ends[^1] - ends[0] + 1));
            return written.SequenceEqual(Enumerable.Range(0, 64).Where(last => IsAllowed(IPAddress.Parse($"10.0.0.{last}"))));
        }).Check(Config.QuickThrowOnFailure.WithReplay(1, 3).WithQuietOnSuccess(true));
    }

    /// <summary>Two counts stand for the steps: the bytes that are allocated, and the reads of the lists that are searched.</summary>
    [Theory]
    [InlineData("ports")]
    [InlineData("addresses")]
    [InlineData("ranges")]
    public void Ten_times_the_entries_cost_at_most_15_times_the_steps(string list)
    {
        (long Bytes, long Reads) CostOf(int size)
        {
            long reads = 0, before = GC.GetAllocatedBytesForCurrentThread();
            Derive(list == "ports" ? size : 1, list == "addresses" ? size : 1, list == "ranges" ? size : 1, () => reads++);
            return (GC.GetAllocatedBytesForCurrentThread() - before, reads);
        }
        CostOf(300);

        var (small, large) = (CostOf(300), CostOf(3000));

        Assert.InRange(large.Bytes, 5 * small.Bytes, 15 * small.Bytes);
        Assert.InRange(large.Reads, small.Reads, 15 * small.Reads);
    }

    private static void Derive(int ports, int addresses, int ranges, Action countRead)
    {
        int[] numbers = [.. Enumerable.Range(20_000, ports)];
        string[] cidrs = [.. Addresses(ranges).Select(address => address + "/31")];
        Service service = PortArbiterTests.Balancer(numbers);
        LoadBalancerIngress entry = service.Status.LoadBalancer.Ingress[0];
        entry = entry with { Ports = new Counted<PortStatus>(entry.Ports, countRead) };
        service = service with
        {
            Spec =
                service.Spec with { ExternalIPs = new Counted<string>(Addresses(addresses), countRead), LoadBalancerSourceRanges = cidrs },
            Status = service.Status with { LoadBalancer = new() { Ingress = [entry] } },
        };
        var slice = new EndpointSlice
        {
            Metadata = new() { Namespace = "b", Labels = StringMap.Of(("kubernetes.io/service-name", service.Name)) },
            Ports = new Counted<EndpointPort>([.. numbers.Select(port => new EndpointPort { Name = $"p{port}", Port = 80 })], countRead),
            Endpoints = [new() { Addresses = ["10.42.0.2"] }],
        };
        var reach = new EndpointReach("here", []) { IsBalancer = true };
        var wanted = ServiceTable.Build([Assert.Single(new ServiceShares([service], [slice]).Admitted)], [slice], reach);
        NftContents.Difference("t", new(), ServiceRuleset.Write(new PortArbiter(PortArbiterTests.Machine, wanted, []).Table));

        IEnumerable<IPBlock> blocks =
            cidrs.Select(cidr => new IPBlock { Cidr = cidr }).Append(new() { Cidr = "0.0.0.0/0", Except = cidrs });
        NodePolicies planned = Plan(Policy("a", [.. blocks.Select(block => new NetworkPolicyPeer { IpBlock = block })], ports));
        Assert.Single(planned.Rules);
        NftContents.Difference("t", new(), Write(planned));
    }

    private static string[] Addresses(int count) => [.. Enumerable.Range(0, count).Select(at => $"10.99.{at / 64}.{at % 64 * 4}")];

    private static NetworkPolicyPort[] OddPorts(int count) =>
        [.. Enumerable.Range(0, count).Select(at => new NetworkPolicyPort { Port = 1 + (2 * at) })];

    private static NetworkPolicy Policy(string space, NetworkPolicyPeer[] peers, int ports) => new()
    {
        Metadata = new() { Namespace = space, Name = "policy" },
        Spec = new()
        {
            PolicyTypes = [PolicyType.Ingress],
            Ingress = [new() { From = peers, Ports = OddPorts(ports) }],
        },
    };

    private static NodePolicies Plan(params NetworkPolicy[] policies)
    {
        IEnumerable<Pod> pods = TwoNodes.Pods.Select(pod => pod with { Metadata = pod.Metadata with { Namespace = pod.Name } });
        return new PolicyPlanner(policies, [], pods, IPAddress.Parse("10.43.0.10")).For("node-0");
    }

    private static NftContents Write(NodePolicies policies) =>
        PolicyRuleset.Write(
            policies, TwoNodes.Pods.ToDictionary(pod => new PodUid(pod.Name), pod => IPAddress.Parse(pod.Status.PodIP)), []);

    private sealed class Counted<T>(IReadOnlyList<T> items, Action countRead) : IReadOnlyList<T>
    {
        public int Count => items.Count;

        public T this[int index]
        {
            get
            {
                countRead();
                return items[index];
            }
        }

        public IEnumerator<T> GetEnumerator() => Enumerable.Range(0, Count).Select(index => this[index]).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
