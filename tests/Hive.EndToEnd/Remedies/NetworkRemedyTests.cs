using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Remedies;

/// <summary>The commands that <c>hive why</c> prints for a copied machine and for a broken path must mend.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed partial class NetworkRemedyTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Kept_copy_of_a_machine_gets_the_node_and_its_pod()
    {
        Needs.Root();
        await using RemedyRack site = await RemedyRack.StartAsync(output.WriteLine);
        Machine original = site.Rack.Machines[0];
        await site.CreateAsync($$"""
            {apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web} }, spec: {nodeName: {{original.Node}},
             terminationGracePeriodSeconds: 1, containers: [{name: main, image: 'local/shop:1', command: [sleep, '3600']}]} }
            """);
        await site.RunInAsync("web", ":");

        await site.Rack.RunCopyAsync(original, Parts.Drone, async copy =>
        {
            Advice advice = await site.UntilToldAsync($"two machines claim node {original.Node}");
            string refused = RefusedAddress().Match(advice.Cause).Groups[1].Value;
            Assert.Equal(Site.Address(copy.Number), refused);

            await site.TypeAsync(advice.Command("hive node keep", ("ADDRESS", refused)));

            await RemedyRack.UntilAsync(async () =>
            {
                JsonNode? pod = await site.AskAsync($"{RemedyRack.Core}/pods/web");
                return pod is not null && pod.IsReady() && $"{pod["status"]!["hostIP"]}" == refused ? null : $"the pod is {pod}";
            });

            // The command says to stop Hive on the other machine.
            await original.SufferAsync(Trouble.DroneStopped, async () =>
            {
                await advice.UntilEndedAsync(site.AskAsync);
                await RemedyRack.UntilAsync(site.Rack.View.NodesProblemAsync);
                (await copy.RunAsync("pgrep -x sleep -a | grep 3600")).Must();
                Assert.NotEqual(0, (await original.RunAsync("pgrep -x sleep -a | grep 3600")).ExitCode);
            });
        });
    }

    [Fact]
    public async Task Pods_reach_each_other_again_without_the_encryption_that_a_firewall_blocks()
    {
        Needs.Root();
        Needs.Installed("wireguard-go", "nft");
        await using Site site = await Site.StartAsync(machines: 2);
        await using SiteCluster cluster = await site.StartClusterAsync(new SiteClusterOptions([Site.Address(1), Site.Address(2)]));
        SitePod near = await cluster.RunPodAsync("near", 1), far = await cluster.RunPodAsync("far", 2);
        await site.RunAsync(2, "nft 'table inet block { chain in { type filter hook input priority 0; udp dport 51872 drop; }; }'");
        await cluster.UntilAsync(() => near.Reaches(far), "the firewall lets pods pass");
        async Task<JsonNode?> AskAsync(string path) =>
            await cluster.Client.GetAsync(path, CancellationToken.None) is { Ok: true } answer ? answer.Body : null;

        // The command would wait 90 s for the tunnels.
        var setting = new JsonObject { ["encryptPodNetwork"] = "true" };
        ApiAnswer changed = await cluster.Client.PatchAsync("/hive/v1/settings", setting, KubernetesClient.MergePatch, default);
        Assert.True(changed.Ok, changed.Message);
        Advice advice = await Advice.UntilToldAsync(AskAsync, "If this began with the encryption");
        Assert.False(near.Connects(far.Address, SitePod.Port));

        string profile = Path.Combine(cluster.Folder, "client.json");
        await PrintedCommand.RunAsync(site.Place(1), profile, advice.Command("hive config set"));

        await cluster.UntilAsync(() => near.Reaches(far) && far.Reaches(near), "the pods reach each other");
        await advice.UntilEndedAsync(AskAsync);
    }

    [GeneratedRegex(@"(\S+) is refused")]
    private static partial Regex RefusedAddress();
}
