using System.Net;
using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>The status of a finished pod keeps an address that its node gives to other pods.</summary>
public sealed class FinishedPodAddressTests
{
    private const string Finished = "10.42.0.1", Living = "10.42.0.2";

    private readonly Cluster _cluster = Cluster.Leading(new EndpointsController(), new EndpointSliceController());

    public FinishedPodAddressTests()
    {
        Time now = _cluster.Now.Wall.ToTime();
        Pod job = Samples.Started(Samples.Pod("job", node: "n1"), now, Finished);
        _cluster.Put(job with { Status = job.Status with { Phase = PodPhase.Succeeded } });
        _cluster.Put(Samples.Started(Samples.Pod("web", node: "n1"), now, Living));
    }

    /// <summary>DNS answers from the same slices.</summary>
    [Fact]
    public void Service_that_publishes_unready_pods_does_not_lead_to_the_address()
    {
        Service service = Samples.Service("web");
        _cluster.Put(service with { Spec = service.Spec with { PublishNotReadyAddresses = true } });

        _cluster.Settle();

        var endpoints = _cluster.All<EndpointSlice>().SelectMany(slice => slice.Endpoints);
        Assert.Equal([Living], endpoints.SelectMany(endpoint => endpoint.Addresses));
    }

    [Fact]
    public void Policy_that_admits_the_finished_pod_does_not_admit_the_address()
    {
        var policy = new NetworkPolicy
        {
            Metadata = new ObjectMeta { Name = "own", Namespace = "default" },
            Spec = new NetworkPolicySpec { PolicyTypes = ["Ingress"], Ingress = [new() { From = [new() { PodSelector = new() }] }] },
        };

        var planner = new PolicyPlanner([policy], _cluster.All<Namespace>(), _cluster.All<Pod>(), IPAddress.Parse("10.43.0.10"));

        Assert.Equal([Living], planner.For("n1").Groups.SelectMany(group => group.Addresses));
    }
}
