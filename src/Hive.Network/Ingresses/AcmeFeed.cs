using Hive.Client.Kubernetes;
using Hive.Network.Feed;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>Follows the holders of hosts while there are routes, and the open challenges while ACME is on.</summary>
internal sealed class AcmeFeed : IAsyncDisposable
{
    private static readonly SecretName Hosts = new(AcmeSecrets.Namespace, AcmeSecrets.Hosts);
    private static readonly SecretName Challenges = new(AcmeSecrets.Namespace, AcmeSecrets.Challenges);
    private readonly FollowedSecrets<Secret> _secrets;
    private volatile HostHolds _holds = HostHolds.None;

    public AcmeFeed(KubernetesClient client, NodeNetworkOptions options) => _secrets = new(client, options, "acme", Take);

    /// <summary>Called when the holders have changed.</summary>
    public Action Changed { get; set; } = () => { };

    /// <summary>Returns null for a token that is not Hive's.</summary>
    public string? AnswerTo(string token) =>
        _secrets.Find(Challenges) is { } open && open.Data.TryGetValue(token, out Bytes answer) ? answer.ToString() : null;

    /// <summary>Starts or stops following, and returns the holders.</summary>
    public async Task<HostHolds> ApplyAsync(ClusterSettings settings, bool hasRoutes)
    {
        bool isOn = settings.Get(AcmeSettings.AcceptTerms);
        await _secrets.FollowAsync(isOn ? [Hosts, Challenges] : hasRoutes ? [Hosts] : []);
        return isOn || hasRoutes ? _holds : HostHolds.None;
    }

    public ValueTask DisposeAsync() => _secrets.DisposeAsync();

    private Secret Take(Secret secret, Secret? last)
    {
        if (secret.Name != Hosts.Name) return secret;
        _holds = HostHolds.Read(secret);
        Changed();
        return secret;
    }
}
