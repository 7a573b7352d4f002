using System.IO.Pipelines;
using System.Net;
using System.Text;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Network.Keepers;
using Hive.Objects;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Network.Tests;

public sealed class NodeNetworkTests
{
    [Fact]
    public async Task Changes_are_applied_after_an_unexpected_exception()
    {
        string directory = Directory.CreateTempSubdirectory("hive-node-network-").FullName,
            node = Path.GetFileName(directory).ToLowerInvariant();
        var failed = new TaskCompletionSource();
        var applied = new TaskCompletionSource();
        using var client = new KubernetesClient(new QueenPool([new Uri("https://queen")], new EmptyCluster(ingresses: failed.Task)));
        await using (NodeNetwork network = await NodeNetwork.StartAsync(client, new NodeNetworkOptions
        {
            Node = node,
            Cluster = node,
            Address = IPAddress.Loopback,
            ServiceRanges = AddressRanges.Parse("10.43.0.0/16"),
            DataDirectory = directory,
            Log = NullLogger.Instance,
            QueensSeen = _ =>
            {
                if (!failed.TrySetResult()) applied.TrySetResult();
                else throw new InvalidOperationException("a bug");
            },
        }, CancellationToken.None))
        {
            // The list of Ingresses is the next change.
            await applied.Task.WaitAsync(Poll.Limit);
            await network.RemoveAsync();
        }
        Directory.Delete(directory, recursive: true);
    }

    /// <summary>All lists are empty and never change.</summary>
    private sealed class EmptyCluster(Task ingresses) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string asked = request.RequestUri!.PathAndQuery;
            if (asked.Contains("/policies", StringComparison.Ordinal)) await Task.Delay(Timeout.Infinite, cancellationToken);
            if (asked.Contains("/ingresses", StringComparison.Ordinal)) await ingresses.WaitAsync(cancellationToken);
            HttpContent content = asked.Contains("watch=true", StringComparison.Ordinal)
                ? new StreamContent(new Pipe().Reader.AsStream())
                : new StringContent("""{"kind":"List","metadata":{"resourceVersion":"5"},"items":[]}""", Encoding.UTF8, "application/json");
            return new HttpResponseMessage(HttpStatusCode.OK) { Content = content };
        }
    }
}
