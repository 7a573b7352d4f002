using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>Has the queens write this node's <see cref="TunnelIdentity"/>, and withdraws it when encryption is off.</summary>
internal sealed class KeyPublisher(KubernetesClient client, EncryptedNetwork network, NodeNetworkOptions options)
{
    public static readonly TimeSpan RoundEvery = TimeSpan.FromSeconds(1);

    private static readonly string Release = HiveRelease.Current.NodeVersion;

    /// <summary>Each process publishes once, because the machine may have moved behind NAT.</summary>
    private bool _hasPublished;
    private string _told = "";

    public async Task KeepAsync(Node own, CancellationToken cancellation)
    {
        if (!network.IsWanted)
        {
            bool isStale = options.Encryption.Ways is null && own.Metadata.Annotations.ContainsKey(TunnelIdentity.Annotation);
            if (isStale) await SendAsync("", 0, cancellation);
            return;
        }
        if (options.Encryption.Applied is not var (key, port)) return;
        bool isShown = TunnelIdentity.Of(own) is { } shown && shown.Key == key && shown.Port == port && shown.Release == Release;
        if (!isShown || !_hasPublished) await SendAsync(key, port, cancellation);
    }

    private async Task SendAsync(string key, int port, CancellationToken cancellation)
    {
        var body = new JsonObject { ["key"] = key, ["port"] = port, ["addresses"] = OwnAddresses(), ["release"] = Release };
        ApiAnswer answer = await client.CreateAsync($"/hive/v1/drones/{options.Node}/tunnel", body, cancellation);
        _hasPublished = answer.Ok;
        if (answer.Code == 409) network.Replace(key);
        string problem = answer.Ok ? "" : $"the queens do not take this node's public key: {answer.Message}";
        if (!answer.Ok && problem != _told) options.Log.EncryptionFails(problem);
        _told = problem;
    }

    private static JsonArray OwnAddresses()
    {
        using NetlinkSocket kernel = NetlinkSocket.Open();
        return [.. RouteRequests.ListAddresses(kernel, "").Concat(RouteRequests.ListAddresses(kernel, "", AddressFamily.InterNetworkV6))
            .Select(own => (JsonNode)own.Address.ToString())];
    }
}
