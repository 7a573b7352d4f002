using System.Net;
using Hive.Network.Services;
using Hive.Network.Sharing;
using Hive.Objects;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Network.Tests.Sharing;

public sealed class PortArbiterTests
{
    private const string Own = "192.0.2.1", Member = "192.0.2.2", Other = "192.0.2.9";
    private static readonly RuleOwner Pod = new("Pod", "c", "web");

    internal static MachineClaims Machine { get; } = new(
        new HashSet<IPAddress> { IPAddress.Parse(Own) },
        new HashSet<IPAddress> { IPAddress.Parse(Own), IPAddress.Parse(Member) },
        new HashSet<string>(NodeBalancing.MemberPorts) { "7443/TCP" },
        [IPNetwork.Parse("10.42.0.0/15")])
    {
        Listening = new HashSet<PortClaim> { new(null, Transport.Tcp, 2222), new(IPAddress.Loopback, Transport.Tcp, 25) },
    };

    [Theory]
    [InlineData(Member, 22, "TCP", "SSH or Hive")]
    [InlineData(Member, 7443, "TCP", "SSH or Hive")]
    [InlineData(Member, 51872, "UDP", "SSH or Hive")]
    [InlineData("127.0.0.1", 6443, "TCP", "SSH or Hive")]
    [InlineData(Own, 2222, "TCP", "a program of the machine")]
    [InlineData("10.43.0.7", 80, "TCP", "the cluster's pods and Services")]
    [InlineData("10.42.1.7", 80, "TCP", "the cluster's pods and Services")]
    [InlineData(Member, 22, "UDP", null)]
    [InlineData(Member, 5432, "TCP", null)]
    [InlineData(Own, 25, "TCP", null)]
    [InlineData(Other, 22, "TCP", null)]
    [InlineData(Other, 2222, "TCP", null)]
    public void Machines_and_cluster_come_before_Services_and_host_ports(string address, int port, string protocol, string? holder)
    {
        PortArbiter arbiter = Decide([], External("a", address, new() { Port = port, Protocol = protocol }));
        var claim = new PortClaim(IPAddress.Parse(address), ServiceTable.TransportOf(protocol)!.Value, port);

        Assert.Equal(holder is null, !arbiter.Table.Rules[0].ExternalAddresses.IsEmpty);
        Assert.Equal(holder is null ? null : $"{claim} belongs to {holder}", arbiter.Losers.SingleOrDefault()?.Text);
        Assert.Equal(holder, Decide([]).FindHolder(claim, Pod));
    }

    [Fact]
    public void Reserved_port_on_all_addresses_gets_no_rule()
    {
        Assert.NotNull(Decide([]).FindHolder(new(null, Transport.Tcp, 10250), Pod));
        Assert.Equal(0, Decide([], External("a", Other, new() { Port = 80, NodePort = 7443 })).Table.Rules[0].NodePort);
    }

    [Fact]
    public void Older_Service_keeps_its_external_address_and_is_not_named_to_other_namespaces()
    {
        PortArbiter arbiter = Decide([], External("z", Own, new() { Port = 80 }), External("a", Own, new() { Port = 80 }));

        Assert.Equal("a", Assert.Single(arbiter.Losers).Owner.Namespace);
        Assert.Equal("a Service of another namespace", arbiter.FindHolder(new(null, Transport.Tcp, 80), Pod));
        Assert.Equal("the Service git", arbiter.FindHolder(new(null, Transport.Tcp, 80), Pod with { Namespace = "z" }));
    }

    [Theory]
    [InlineData(Own)]
    [InlineData(Member)]
    public void Load_balancer_comes_before_an_older_external_address(string address) =>
        Assert.Equal("a", Assert.Single(Decide([], External("a", address, new() { Port = 4 }), Balancer([4])).Losers).Owner.Namespace);

    [Theory]
    [InlineData(Transport.Tcp, "4/TCP")]
    [InlineData(Transport.Udp, null)]
    public void Load_balancer_does_not_take_the_host_port_of_a_pod(Transport ofPod, string? taken)
    {
        PortArbiter arbiter = Decide([new(null, ofPod, 4)], Balancer([4]));

        Assert.Equal(taken, arbiter.TakenPorts.SingleOrDefault());
        Assert.Equal(taken is null, arbiter.Table.Rules[0].IsOnNode);
        Assert.Null(arbiter.FindHolder(new(null, ofPod, 4), Pod));
    }

    internal static Service Balancer(int[] ports) => new()
    {
        Metadata = new() { Namespace = "b", Name = "balanced" },
        Spec = new()
        {
            Type = ServiceType.LoadBalancer,
            ClusterIP = "10.43.0.9",
            Ports = [.. ports.Select(port => new ServicePort { Name = $"p{port}", Port = port })],
        },
        Status = new()
        {
            Conditions = [new() { Type = NodeBalancing.Condition }],
            LoadBalancer = new()
            {
                Ingress = [new() { IpMode = "Proxy", Ports = [.. ports.Select(port => new PortStatus { Port = port, Protocol = "TCP" })] }],
            },
        },
    };

    private static PortArbiter Decide(PortClaim[] hostPorts, params Service[] services) =>
        new(Machine, ServiceTable.Build(services, [], new EndpointReach("here", []) { IsBalancer = true }), hostPorts);

    private static Service External(string space, string address, ServicePort port) => new()
    {
        Metadata = new() { Namespace = space, Name = "git" },
        Spec = new() { ClusterIP = "10.43.0.8", ExternalIPs = [address], Ports = [port] },
    };
}
