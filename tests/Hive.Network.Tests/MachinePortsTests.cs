using Hive.Network.LoadBalancers;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

public sealed class MachinePortsTests
{
    [Fact]
    public async Task Load_balancer_does_not_take_the_host_port_of_a_pod()
    {
        var entry = new LoadBalancerIngress { IpMode = LoadBalancerIPMode.Proxy, Ports = [new() { Port = 4, Protocol = "TCP" }] };
        var service = new Service
        {
            Spec = new() { Type = ServiceType.LoadBalancer, Ports = [new() { Port = 4 }] },
            Status = new() { Conditions = [new() { Type = NodeBalancing.Condition }], LoadBalancer = new() { Ingress = [entry] } },
        };
        Node[] nodes = [new() { Metadata = new() { Name = "here" } }];
        var ports = new MachinePorts("here", userspace: null);

        await ports.LookAsync([service], nodes, ["4/TCP"]);
        Assert.Equal((0, "4/TCP"), (ports.Free.Count, Assert.Single(ports.Taken)));

        Assert.True(await ports.LookAsync([service], nodes, ["4/UDP"]));
        Assert.Equal("4/TCP", Assert.Single(ports.Free));
    }
}
