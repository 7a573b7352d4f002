using System.Net;
using System.Text;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Drone.Contracts;
using Hive.Network.Pods;
using Hive.Network.Policies;
using Hive.Objects;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>A drone goes on applying network policies after a failure.</summary>
public sealed class PolicyEnforcerTests : IDisposable
{
    private const string NoPolicies = """{"tag":"t","revision":7,"policies":{"pods":[],"rules":[],"groups":[]}}""";
    private readonly string _directory = Directory.CreateTempSubdirectory("hive-policies-").FullName;

    [Fact]
    public async Task Pod_is_protected_even_if_its_policies_cannot_be_written_to_the_disk()
    {
        Needs.Root();
        // A folder at the file's place makes each write fail, as a full disk does.
        Directory.CreateDirectory(Path.Combine(_directory, "network", "policies"));
        await using Enforced enforced = await Enforced.StartAsync(_directory, () => NoPolicies);

        Assert.Equal(OrderResult.Done, await enforced.ProtectAsync("one"));
    }

    [Fact]
    public async Task Answer_that_cannot_be_read_does_not_hold_up_later_pods()
    {
        Needs.Root();
        string answer = """{"tag":5}""";
        await using Enforced enforced = await Enforced.StartAsync(_directory, () => answer);
        Assert.Equal(OrderResult.Retry, await enforced.ProtectAsync("one"));

        answer = NoPolicies;

        Assert.Equal(OrderResult.Done, await enforced.ProtectAsync("one"));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private sealed class Enforced(string directory, KubernetesClient client, PodNetwork pods, PolicyEnforcer policies) : IAsyncDisposable
    {
        public static async Task<Enforced> StartAsync(string directory, Func<string> answer)
        {
            string node = Path.GetFileName(directory).ToLowerInvariant();
            var options = new NodeNetworkOptions
            {
                Node = node,
                Cluster = node,
                Address = IPAddress.Loopback,
                ServiceRanges = AddressRanges.Parse("10.43.0.0/16"),
                DataDirectory = directory,
                Log = NullLogger.Instance,
            };
            var names = new NodeNames(node, node);
            var client = new KubernetesClient(new QueenPool([new Uri("https://queen")], new Answering(answer)));
            (PodNetwork? pods, string problem, _) = await PodNetwork.TryOpenAsync(names, options, CancellationToken.None);
            Assert.True(pods is not null, problem);
            return new Enforced(directory, client, pods, new PolicyEnforcer(client, pods, names, options));
        }

        public async Task<OrderResult> ProtectAsync(string pod) =>
            (await policies.ProtectAsync(new PodUid(pod), CancellationToken.None)).Result;

        public async ValueTask DisposeAsync()
        {
            string kept = Path.Combine(directory, "network", "policies");
            if (Directory.Exists(kept)) Directory.Delete(kept);
            await policies.RemoveAsync();
            await pods.RemoveAsync();
            policies.Dispose();
            pods.Dispose();
            client.Dispose();
        }
    }

    private sealed class Answering(Func<string> answer) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = new StringContent(answer(), Encoding.UTF8, "application/json"),
            });
    }
}
