using System.Globalization;
using System.Net;
using Hive.Drone.Contracts;
using Hive.Network.Nftables;
using Hive.Network.Policies;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>Compares the rules of the nodes with the documented meaning of the policies.</summary>
public sealed class NetworkPolicyTests
{
    private static readonly IPAddress Dns = IPAddress.Parse("10.43.0.10");
    private static readonly string[] Spaces = ["blue", "kube-system", "red"], Apps = ["a", "b", "kube-dns"],
        Outside = ["10.42.9.9", "192.168.7.7", "8.8.8.8"], Transports = ["TCP", "UDP", "SCTP"];

    [Fact]
    public void Nodes_allow_exactly_the_connections_that_the_policies_allow()
    {
        int allowed = 0, denied = 0;
        for (int seed = 0; seed < 300; seed++)
        {
            var world = new World(new Random(seed));
            foreach (Packet packet in world.Packets())
            {
                bool expected = world.IsAllowed(packet);
                Assert.True(expected == world.Passes(packet),
                    $"seed {seed}: {packet} should {(expected ? "pass" : "be dropped")}\n{world}");
                if (expected) allowed++;
                else denied++;
            }
        }
        Assert.InRange(allowed / (double)(allowed + denied), 0.2, 0.8);
    }

    [Fact]
    public void Node_gets_only_policies_that_select_its_pods()
    {
        Pod here = Pod("blue", "here", "a", "one", "10.42.0.5", 80), there = Pod("blue", "there", "b", "two", "10.42.1.5", 80);
        var policy = new NetworkPolicy
        {
            Metadata = new ObjectMeta { Namespace = "blue", Name = "only-b" },
            Spec = new NetworkPolicySpec
            {
                PodSelector = App("b"),
                PolicyTypes = [PolicyType.Ingress],
                Ingress = [new NetworkPolicyIngressRule { From = [new NetworkPolicyPeer { PodSelector = App("a") }] }],
            },
        };
        var planner = new PolicyPlanner([policy], [], [here, there], Dns);

        Assert.Equivalent(NodePolicies.None, planner.For("one"));
        Assert.Equal("10.42.0.5", Assert.Single(Assert.Single(planner.For("two").Groups).Addresses));
    }

    [Fact]
    public void A_change_of_a_pod_that_bears_on_no_policy_leaves_the_planner_as_it_is()
    {
        Pod pod = Pod("blue", "p", "a", "one", "10.42.0.5", 80);
        var planner = new PolicyPlanner([], [], [pod], Dns);

        Assert.Same(planner,
            planner.With([new("blue/p", pod with { Status = pod.Status with { Message = "restarted" } }), new("blue/unknown", null)]));
        Assert.NotSame(planner, planner.With([new("blue/p", pod with { Status = pod.Status with { PodIP = "10.42.0.6" } })]));
    }

    [Fact]
    public void Rules_of_a_family_have_only_addresses_of_that_family()
    {
        var policy = new NetworkPolicy
        {
            Metadata = new ObjectMeta { Namespace = "blue", Name = "some" },
            Spec = new NetworkPolicySpec
            {
                PolicyTypes = [PolicyType.Ingress],
                Ingress = [new NetworkPolicyIngressRule
                {
                    From = [new NetworkPolicyPeer { PodSelector = App("a") }, new NetworkPolicyPeer
                    {
                        IpBlock = new IPBlock { Cidr = "fd99::/64" },
                    }, new NetworkPolicyPeer { IpBlock = new IPBlock { Cidr = "0.0.0.0/0" } }],
                }],
            },
        };
        Pod pod = Pod("blue", "p", "a", "one", "10.42.0.5", 80);
        pod = pod with { Status = pod.Status with { PodIPs = [new PodIP { Ip = "10.42.0.5" }, new PodIP { Ip = "fd42::5" }] } };
        NodePolicies planned = new PolicyPlanner([policy], [], [pod], Dns).For("one");

        NftContents six = PolicyRuleset.Write(planned, new Dictionary<PodUid, IPAddress>
        {
            [new PodUid(pod.Metadata.Uid)] = IPAddress.Parse("fd42::5"),
        }, [], NftFamily.IPv6);
        Assert.Equal(["ip6 saddr fd42::5 accept", "jump in/blue/some", "drop"], six.Chains["ingress/fd42--5"].ToArray());
        Assert.Equal("fd42::5", Assert.Single(six.Elements,
            element => element.Key.Set.StartsWith("peers/", StringComparison.Ordinal)).Key.Key);
        Assert.Equal(["ip6 saddr @peers", "ip6 saddr fd99::/64 accept"], six.Chains["in/blue/some"]
            .Select(rule => rule.Split('/')[0] == "ip6 saddr @peers" ? "ip6 saddr @peers" : rule));
        Assert.Contains("accept", PolicyRuleset.Write(planned, World.AddressesOf([pod]), []).Chains["in/blue/some"]);
    }

    /// <summary>They do not filter by family: a bare "accept" for <c>::/0</c> would open the pod to all of IPv4.</summary>
    [Theory]
    [InlineData("::/0", "fd00::/8", "ip6 saddr != fd00::/8 accept")]
    [InlineData("fd99::/64", null, "ip6 saddr fd99::/64 accept")]
    [InlineData(null, null, "accept")]
    public void Older_drones_get_no_blocks_of_IPv6(string? cidr, string? except, string rule)
    {
        var policy = new NetworkPolicy
        {
            Metadata = new ObjectMeta { Namespace = "blue", Name = "some" },
            Spec = new NetworkPolicySpec
            {
                PolicyTypes = [PolicyType.Ingress],
                Ingress = [new NetworkPolicyIngressRule
                {
                    From = cidr is null ? [] : [new NetworkPolicyPeer
                    {
                        IpBlock = new IPBlock { Cidr = cidr, Except = except is null ? [] : [except] },
                    }],
                }],
            },
        };
        Pod pod = Pod("blue", "p", "a", "one", "10.42.0.5", 80);
        NodePolicies planned = new PolicyPlanner([policy], [], [pod], Dns).For("one");

        Assert.DoesNotContain(Assert.Single(Assert.Single(planned.Rules).Allowed).Blocks, block => block.Cidr.Contains(':'));
        Assert.Equal(cidr is null ? ["accept"] : [], RulesIn(NftFamily.IPv4));
        Assert.Equal([rule], RulesIn(NftFamily.IPv6));

        string[] RulesIn(NftFamily family) =>
            [.. PolicyRuleset.Write(planned, World.AddressesOf([pod]), [], family).Chains["in/blue/some"]];
    }

    [Fact]
    public void New_peer_adds_one_element_to_the_ruleset()
    {
        var policy = new NetworkPolicy
        {
            Metadata = new ObjectMeta { Namespace = "blue", Name = "from-a" },
            Spec = new NetworkPolicySpec
            {
                PolicyTypes = [PolicyType.Ingress],
                Ingress = [new NetworkPolicyIngressRule { From = [new NetworkPolicyPeer { PodSelector = App("a") }] }],
            },
        };
        Pod[] pods = [.. Enumerable.Range(2, 200).Select(i => Pod("blue", $"p{i}", "a", "one", $"10.42.0.{i}", 80))];
        NftContents Rules(IEnumerable<Pod> present) =>
            PolicyRuleset.Write(new PolicyPlanner([policy], [], present, Dns).For("one"), World.AddressesOf(pods), []);

        string[] change = NftContents.Difference("t", Rules(pods), Rules([.. pods, Pod("blue", "new", "a", "two", "10.42.1.9", 80)]))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.EndsWith("{ 10.42.1.9 }", Assert.Single(change), StringComparison.Ordinal);
    }

    private static LabelSelector App(string value) => new() { MatchLabels = StringMap.Of(("k8s-app", value)) };

    private static Pod Pod(string space, string name, string app, string node, string address, int port) => new()
    {
        Metadata = new ObjectMeta { Namespace = space, Name = name, Uid = $"{space}-{name}", Labels = StringMap.Of(("k8s-app", app)) },
        Spec = new PodSpec
        {
            NodeName = node,
            Containers = [new Container { Name = "c", Ports = [new ContainerPort { Name = "web", Port = port, Protocol = "TCP" }] }],
        },
        Status = new PodStatus { PodIP = address, Phase = PodPhase.Running },
    };

    /// <param name="From">Null if the sender is not a pod.</param>
    /// <param name="To">Null if the receiver is not a pod.</param>
    private sealed record Packet(Pod? From, string Source, Pod? To, string Target, string Transport, int Port, bool IsDns = false)
    {
        public override string ToString() => $"{From?.Metadata.Uid ?? Source} -> {To?.Metadata.Uid ?? Target} {Transport} {Port}";
    }

    private sealed class World
    {
        private readonly Random _random;
        private readonly Namespace[] _spaces;
        private readonly Pod[] _pods;
        private readonly NetworkPolicy[] _policies;
        private readonly Dictionary<string, NftContents> _nodes;

        public World(Random random)
        {
            _random = random;
            _spaces = [.. Spaces.Select(name => new Namespace
            {
                Metadata = new ObjectMeta
                {
                    Name = name,
                    Labels = StringMap.Of(("kubernetes.io/metadata.name", name), ("team", random.Next(2) == 0 ? "x" : "y")),
                },
            })];
            _pods = [.. Enumerable.Range(0, 6).Select(
                i => Pod(Pick(Spaces), $"p{i}", Pick(Apps), $"node-{i % 2}", $"10.42.{i % 2}.{i + 2}", random.Next(2) == 0 ? 80 : 8080))];
            _policies = [.. Enumerable.Range(0, random.Next(1, 5)).Select(Policy)];
            PolicyPlanner planner = Arrive();
            _nodes = new[] { "node-0", "node-1" }.ToDictionary(node => node,
                node => PolicyRuleset.Write(planner.For(node), AddressesOf(_pods.Where(p => p.Spec.NodeName == node)), []));
        }

        /// <summary>By way of other pods, whose groups are known already: changes must lead to the same rules as a fresh start.</summary>
        private PolicyPlanner Arrive()
        {
            Pod gone = Pod("blue", "gone", Pick(Apps), "node-1", "10.42.1.77", 80);
            Pod[] before = [gone,
                .. _pods.Skip(1).Select((p, i) => Pod(p.Metadata.Namespace, p.Metadata.Name, Pick(Apps), $"node-{_random.Next(2)}",
                    $"10.42.7.{i + 2}", p.Spec.Containers[0].Ports[0].Port))];
            var earlier = new PolicyPlanner(_policies, _spaces, before, Dns);
            foreach (string node in new[] { "node-0", "node-1" }) earlier.For(node);
            return earlier.With([new("blue/gone", null),
                .. _pods.Select(p => new KeyValuePair<string, Pod?>($"{p.Metadata.Namespace}/{p.Metadata.Name}", p))]);
        }

        public static Dictionary<PodUid, IPAddress> AddressesOf(IEnumerable<Pod> pods) =>
            pods.ToDictionary(p => new PodUid(p.Metadata.Uid), p => IPAddress.Parse(p.Status.PodIP));

        public IEnumerable<Packet> Packets()
        {
            foreach (string transport in Transports)
            {
                foreach (int port in (int[])[53, 80, 85, 8080])
                {
                    foreach (Pod from in _pods)
                    {
                        foreach (Pod to in _pods) yield return new Packet(from, from.Status.PodIP, to, to.Status.PodIP, transport, port);
                        foreach (string outside in Outside)
                        {
                            yield return new Packet(from, from.Status.PodIP, null, outside, transport, port);
                            yield return new Packet(null, outside, from, from.Status.PodIP, transport, port);
                        }
                        if (port == 53 && transport != "SCTP")
                        {
                            yield return new Packet(from, from.Status.PodIP, null, $"{Dns}", transport, port, IsDns: true);
                        }
                    }
                }
            }
        }

        /// <summary>Evaluates the rules of both nodes like the kernel.</summary>
        public bool Passes(Packet packet)
        {
            if (packet.IsDns)
            {
                return !_nodes[packet.From!.Spec.NodeName].Elements.ContainsKey(
                    ("no-dns", $"{packet.Source} . {packet.Transport.ToLowerInvariant()}"));
            }
            return (packet.From is null || Passes(_nodes[packet.From.Spec.NodeName], "egress", packet.Source, packet))
                && (packet.To is null || Passes(_nodes[packet.To.Spec.NodeName], "ingress", packet.Target, packet));
        }

        /// <summary>The documented meaning of the policies.</summary>
        public bool IsAllowed(Packet packet)
        {
            if (packet.From is not null && packet.From == packet.To) return true;
            return IsAllowed(packet.From, PolicyType.Egress, p => p.Spec.Egress.Select(r => (r.To, r.Ports)),
                packet.To, packet.Target, packet)
                && IsAllowed(packet.To, PolicyType.Ingress, p => p.Spec.Ingress.Select(r => (r.From, r.Ports)),
                    packet.From, packet.Source, packet);
        }

        public override string ToString() => string.Join('\n', _policies.Select(p => System.Text.Encoding.UTF8.GetString(HiveJson.Write(p)))
            .Concat(_nodes.SelectMany(
                node => node.Value.Chains.Select(chain => $"{node.Key} {chain.Key}: {string.Join("; ", chain.Value)}"))));

        private bool IsAllowed(
            Pod? subject, string type,
            Func<NetworkPolicy, IEnumerable<(IReadOnlyList<NetworkPolicyPeer> Peers, IReadOnlyList<NetworkPolicyPort> Ports)>> rules,
            Pod? peer, string address, Packet packet)
        {
            if (subject is null) return true;
            NetworkPolicy[] selecting = [.. _policies.Where(
                p => p.Metadata.Namespace == subject.Metadata.Namespace && p.Spec.PolicyTypes.Contains(type)
                    && Matches(p.Spec.PodSelector, subject.Metadata.Labels))];
            return selecting.Length == 0 || selecting.Any(policy => rules(policy).Any(rule =>
                (rule.Peers.Count == 0 || rule.Peers.Any(p => IsPeer(policy, p, peer, address, packet.IsDns)))
                    && (rule.Ports.Count == 0 || rule.Ports.Any(p => IsPort(p, packet)))));
        }

        private bool IsPeer(NetworkPolicy policy, NetworkPolicyPeer rule, Pod? peer, string address, bool isDns)
        {
            if (rule.IpBlock is { } block)
            {
                IPAddress at = IPAddress.Parse(address);
                return IPNetwork.Parse(block.Cidr).Contains(at) && !block.Except.Any(part => IPNetwork.Parse(part).Contains(at));
            }
            if (peer is null && !isDns) return false;
            string space = isDns ? "kube-system" : peer!.Metadata.Namespace;
            StringMap labels = isDns ? StringMap.Of(("k8s-app", "kube-dns")) : peer!.Metadata.Labels;
            bool isInSpace = rule.NamespaceSelector is null
                ? space == policy.Metadata.Namespace
                : Matches(rule.NamespaceSelector, _spaces.Single(s => s.Metadata.Name == space).Metadata.Labels);
            return isInSpace && (rule.PodSelector is null || Matches(rule.PodSelector, labels));
        }

        private static bool IsPort(NetworkPolicyPort rule, Packet packet)
        {
            if ((rule.Protocol ?? "TCP") != packet.Transport) return false;
            if (rule.Port is not { } port) return true;
            if (port.Text is not { } name) return packet.Port >= port.Int && packet.Port <= (rule.EndPort ?? port.Int);
            return packet.To?.Spec.Containers[0].Ports.Any(p => p.Name == name && p.Protocol == packet.Transport && p.Port == packet.Port)
                ?? false;
        }

        private static bool Matches(LabelSelector selector, StringMap labels) =>
            LabelQuery.TryCompile(selector, out LabelQuery? query) && query.Matches(labels);

        private T Pick<T>(IReadOnlyList<T> from) => from[_random.Next(from.Count)];

        private NetworkPolicy Policy(int number) => new()
        {
            Metadata = new ObjectMeta { Namespace = Pick(Spaces), Name = $"policy-{number}" },
            Spec = new NetworkPolicySpec
            {
                PodSelector = _random.Next(2) == 0 ? new LabelSelector() : App(Pick(Apps)),
                PolicyTypes = Pick<string[]>([[PolicyType.Ingress], [PolicyType.Egress], [PolicyType.Ingress, PolicyType.Egress]]),
                Ingress = [.. Enumerable.Range(0, _random.Next(3))
                    .Select(_ => new NetworkPolicyIngressRule { From = Peers(), Ports = Ports() })],
                Egress = [.. Enumerable.Range(0, _random.Next(3))
                    .Select(_ => new NetworkPolicyEgressRule { To = Peers(), Ports = Ports() })],
            },
        };

        private NetworkPolicyPeer[] Peers() => [.. Enumerable.Range(0, _random.Next(3)).Select(_ => _random.Next(4) switch
        {
            0 => new NetworkPolicyPeer
            {
                IpBlock = Pick<IPBlock>([new() { Cidr = "0.0.0.0/0", Except = ["10.0.0.0/8", "10.42.0.0/24"] }, new()
                {
                    Cidr = "10.42.0.0/16",
                    Except = ["10.42.1.0/24"],
                }, new() { Cidr = "0.0.0.0/0" }]),
            },
            1 => new NetworkPolicyPeer { PodSelector = App(Pick(Apps)) },
            2 => new NetworkPolicyPeer { NamespaceSelector = Space() },
            _ => new NetworkPolicyPeer { NamespaceSelector = Space(), PodSelector = App(Pick(Apps)) },
        })];

        private LabelSelector Space() => _random.Next(2) == 0
            ? new LabelSelector()
            : new LabelSelector
            {
                MatchExpressions = [new LabelSelectorRequirement { Key = "team", Operator = LabelSelectorOperator.In, Values = ["x"] }],
            };

        private NetworkPolicyPort[] Ports() => [.. Enumerable.Range(0, _random.Next(3)).Select(_ => _random.Next(5) switch
        {
            0 => new NetworkPolicyPort { Protocol = Pick(Transports) },
            1 => new NetworkPolicyPort { Protocol = "TCP", Port = "web" },
            2 => new NetworkPolicyPort { Protocol = Pick(Transports), Port = 80, EndPort = 90 },
            3 => new NetworkPolicyPort { Protocol = "UDP", Port = 53 },
            _ => new NetworkPolicyPort { Port = 80 },
        })];

        private static bool Passes(NftContents rules, string map, string address, Packet packet) =>
            !rules.Elements.TryGetValue((map, address), out string? verdict) || Run(rules, verdict["goto ".Length..], packet) == true;

        /// <summary>Null if no rule of the chain matches.</summary>
        private static bool? Run(NftContents rules, string chain, Packet packet)
        {
            foreach (string rule in rules.Chains[chain])
            {
                var words = new Queue<string>(rule.Split(' '));
                while (words.Count > 0)
                {
                    string word = words.Dequeue();
                    if (word == "accept") return true;
                    if (word == "drop") return false;
                    if (word == "jump")
                    {
                        if (Run(rules, words.Dequeue(), packet) is { } decided) return decided;
                    }
                    else if (!Matches(rules, word, words, packet))
                    {
                        break;
                    }
                }
            }
            return null;
        }

        private static bool Matches(NftContents rules, string word, Queue<string> words, Packet packet)
        {
            string field = words.Dequeue(), value = words.Dequeue();
            if (word == "meta") return value == packet.Transport.ToLowerInvariant();
            if (word == "ip")
            {
                string address = field == "saddr" ? packet.Source : packet.Target;
                if (value.StartsWith('@')) return rules.Elements.ContainsKey((value[1..], address));
                if (value == "{")
                {
                    bool isListed = false;
                    for (string span; (span = words.Dequeue()) != "}";) isListed |= IsWithin(span.TrimEnd(','), address);
                    return isListed;
                }
                if (value.Contains('-', StringComparison.Ordinal)) return IsWithin(value, address);
                bool isNot = value == "!=";
                string range = isNot ? words.Dequeue() : value;
                return isNot != IPNetwork.Parse(range.Contains('/', StringComparison.Ordinal) ? range : range + "/32")
                    .Contains(IPAddress.Parse(address));
            }
            bool isAmong = value != "{" && IsWithin(value, packet.Port);
            while (value == "{" && words.Dequeue() is var span && span != "}") isAmong |= IsWithin(span.TrimEnd(','), packet.Port);
            return isAmong && word == packet.Transport.ToLowerInvariant();
        }

        private static bool IsWithin(string span, string address) =>
            span.Split('-') is var ends && new Version(address) >= new Version(ends[0]) && new Version(address) <= new Version(ends[^1]);

        private static bool IsWithin(string span, int port) =>
            span.Split('-') is [var first, .. var rest] && port >= int.Parse(first, CultureInfo.InvariantCulture)
                && port <= int.Parse(rest is [var last] ? last : first, CultureInfo.InvariantCulture);
    }
}
