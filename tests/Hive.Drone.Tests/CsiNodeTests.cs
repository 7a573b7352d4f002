using System.Net;
using System.Text;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Drone.Shell;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class CsiNodeTests
{
    [Theory]
    [InlineData(HttpStatusCode.Created, 1)]
    [InlineData(HttpStatusCode.Conflict, 1)]
    [InlineData(HttpStatusCode.Forbidden, 2)]
    public async Task Registrations_succeed_and_create_the_CSINode_until_it_exists(HttpStatusCode answer, int creations)
    {
        var queen = new QueenWithNode(answer);
        using var client = new KubernetesClient(new QueenPool([new Uri("https://localhost")], queen));
        await using var link = new HttpQueenLink(client, TimeProvider.System, ownsClient: false);
        var address = new NodeAddress { Type = "InternalIP", Address = "127.0.0.1" };
        var node = new Node { Metadata = new() { Name = "a" }, Status = new() { Addresses = [address] } };

        Assert.True((await link.RegisterAsync(node, CancellationToken.None)).Ok);
        Assert.True((await link.RegisterAsync(node, CancellationToken.None)).Ok);

        Assert.Equal(creations, queen.Creations);
    }

    private sealed class QueenWithNode(HttpStatusCode ofCreation) : HttpMessageHandler
    {
        public int Creations { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            bool isCreation = request.RequestUri!.AbsolutePath.EndsWith("/csinodes", StringComparison.Ordinal);
            if (isCreation) Creations++;
            var body = new StringContent("""{"metadata":{"name":"a","uid":"u"}}""", Encoding.UTF8, "application/json");
            return Task.FromResult(new HttpResponseMessage(isCreation ? ofCreation : HttpStatusCode.OK) { Content = body });
        }
    }
}
