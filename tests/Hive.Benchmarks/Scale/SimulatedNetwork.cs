using System.Text;
using System.Text.RegularExpressions;
using Hive.Api.Settings;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects.Contracts;

namespace Hive.Benchmarks.Scale;

/// <summary>
/// The requests of a drone's network: it follows nodes, Services, EndpointSlices, Ingresses and its policies, and asks for the settings.
/// Lists are received whole but not decoded, because one process could not do that for thousands of drones.
/// </summary>
/// <param name="changed">Is called for each change that a watch delivers.</param>
/// <param name="listed">Is called for each list.</param>
internal sealed partial class SimulatedNetwork(
    KubernetesClient client, string node, Action changed, Action listed, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250), SettingsEvery = TimeSpan.FromSeconds(10);

    private static readonly (string Path, string Accept)[] Collections =
    [
        ("/api/v1/nodes", NodeOutline.Accept),
        ("/api/v1/services", KubernetesClient.Json),
        ("/apis/discovery.k8s.io/v1/endpointslices", KubernetesClient.Json),
        ("/apis/networking.k8s.io/v1/ingresses", KubernetesClient.Json),
    ];

    /// <summary>Returns after the lists, with the work that goes on until it is cancelled.</summary>
    public async Task<Task> StartAsync()
    {
        List<Task> running = [FollowPoliciesAsync(), AskSettingsAsync()];
        foreach ((string path, string accept) in Collections) running.Add(WatchAsync(path, accept, await ListAsync(path, accept)));
        return Task.WhenAll(running);
    }

    [GeneratedRegex("\"resourceVersion\":\"([0-9]+)\"")]
    private static partial Regex FirstVersion { get; }

    /// <summary>The revision of the list, which stands before its items.</summary>
    private async Task<string> ListAsync(string path, string accept)
    {
        while (true)
        {
            PoolResult result = await client.OpenAsync(HttpMethod.Get, path, null, KubernetesClient.Json, accept, cancellation);
            using HttpResponseMessage? response = result.Response;
            if (response is { IsSuccessStatusCode: true })
            {
                await using Stream body = await response.Content.ReadAsStreamAsync(cancellation);
                byte[] head = new byte[200];
                int length = await body.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancellation);
                await body.CopyToAsync(Stream.Null, cancellation);
                listed();
                return FirstVersion.Match(Encoding.UTF8.GetString(head, 0, length)).Groups[1].Value;
            }
            await DronePause.WaitAsync(Pause, cancellation);
        }
    }

    /// <summary>Goes on after a broken watch as <see cref="Reflector"/> does.</summary>
    private async Task WatchAsync(string path, string accept, string revision)
    {
        while (true)
        {
            bool anything = false;
            await foreach (WatchLine line in client.WatchAsync(path, revision, cancellation, accept))
            {
                if (line.Type == "ERROR")
                {
                    if ((int?)line.Object["code"] == 410) revision = await ListAsync(path, accept);
                    break;
                }
                (anything, revision) = (true, $"{line.Object["metadata"]!["resourceVersion"]}");
                if (line.Type != "BOOKMARK") changed();
            }
            await DronePause.WaitAsync(anything ? TimeSpan.Zero : Pause, cancellation);
        }
    }

    private async Task FollowPoliciesAsync()
    {
        for (string tag = ""; ;)
        {
            ApiAnswer answer = await client.PollAsync($"/hive/v1/drones/{node}/policies?after={tag}", cancellation);
            if (answer.Ok) tag = (string)answer.Body!["tag"]!;
            else await DronePause.WaitAsync(Pause, cancellation);
        }
    }

    private async Task AskSettingsAsync()
    {
        while (true)
        {
            await client.GetAsync(SettingsEndpoint.Path, cancellation);
            await DronePause.WaitAsync(SettingsEvery, cancellation);
        }
    }
}
