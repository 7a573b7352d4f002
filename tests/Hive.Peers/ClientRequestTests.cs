using Hive.Api.Tests;
using Hive.Client.Connections;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers;

public sealed class ClientRequestTests
{
    [Fact]
    public async Task Kubernetes_gives_the_answers_of_the_tables()
    {
        await using TestCluster files = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 0);
        await using var peer = new KubernetesPeer(files);
        await peer.StartAsync();
        using var http = new HttpClient(ClientHandlers.Create(files.Profile.LoadCredentials())) { BaseAddress = new Uri(peer.Address) };

        await new ClientRequests(http).CheckAsync(isHive: false);
        await new MutationCases(http, PeerGates.PolicyVersion).CheckAsync();
    }
}
