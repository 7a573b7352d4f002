using System.Formats.Tar;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests;

/// <summary>A process reads <c>HTTPS_PROXY</c> only once, so this test needs a drone of its own.</summary>
public sealed class PullProxyTests
{
    private const string Registry = "registry.invalid:5000";

    [Fact]
    public async Task Drone_pulls_through_the_proxy_of_its_environment()
    {
        Dictionary<string, byte[]> image = Image();
        using var site = new TlsSite("registry.invalid", path => image.GetValueOrDefault(Path.GetFileName(path)));
        await using var proxy = MockServer.Tcp(site.ProxyAsync);
        // The names in lower case take precedence, so those of this machine are emptied.
        var environment = new Dictionary<string, string>
        {
            ["HTTPS_PROXY"] = $"http://{proxy.Address}",
            ["https_proxy"] = "",
            ["NO_PROXY"] = "",
            ["no_proxy"] = "",
        };
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1, environment: environment);
        string trusted = Directory.CreateDirectory(Path.Combine(cluster.Folder, "drone-1", "registries", Registry)).FullName;
        await File.WriteAllTextAsync(Path.Combine(trusted, "ca.crt"), site.AuthorityPem);
        using KubernetesClient client = cluster.Kubernetes();
        var api = new VolumeObjects(client, default);

        await api.CreateAsync(new Pod
        {
            Metadata = new() { Namespace = "default", Name = "shop" },
            Spec = new() { Containers = [new() { Name = "shop", Image = $"{Registry}/shop:1", Command = ["/missing"] }] },
        });

        Event[] events = [];
        await Poll.UntilAsync(
            async () => (events = await api.ListAsync<Event>("default")).Any(told => told.Reason is "Pulled" or "Failed"), "the pull ends");
        Assert.True(events.Any(told => told.Reason == "Pulled"), string.Join('\n', events.Select(told => told.Message)));
        Assert.Equal([Registry], site.Tunnels.Distinct());
    }

    /// <summary>The manifest by its tag, and the blobs by their digests.</summary>
    private static Dictionary<string, byte[]> Image()
    {
        static string Digest(byte[] blob) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(blob))}";
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, leaveOpen: true)) writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "file"));
        byte[] layer = tar.ToArray();
        string architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64";
        byte[] config = Encoding.UTF8.GetBytes(
            $$$"""{"os":"linux","architecture":"{{{architecture}}}","rootfs":{"type":"layers","diff_ids":["{{{Digest(layer)}}}"]}}""");
        byte[] manifest = Encoding.UTF8.GetBytes($$"""
            {"schemaVersion":2,"layers":[{"digest":"{{Digest(layer)}}","size":{{layer.Length}} }],
             "config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"{{Digest(config)}}","size":{{config.Length}} } }
            """);
        return new() { ["1"] = manifest, [Digest(config)] = config, [Digest(layer)] = layer };
    }
}
