using System.Security.Cryptography;
using System.Text;
using Hive.Client.Kubernetes;
using Hive.Network.Feed;
using Hive.Network.Ingresses.Guards;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network.Ingresses;

/// <summary>
/// Keeps an event on each Ingress that is not served as it asks. All nodes give the same warning the
/// same name, so it exists once. It is sent again from time to time, because events expire.
/// </summary>
internal sealed class IngressWarnings(KubernetesClient client, NodeNetworkOptions options, Func<SecretName, PasswordSecret?> passwords)
{
    private const int MostInRound = 10, ShownNodes = 5, LongestName = 200;
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(2), RepeatAfter = TimeSpan.FromMinutes(20);
    private Func<IEnumerable<Warning>> _current = () => [];

    public ILookup<(string Namespace, string Ingress), IngressFlaw>? Flaws { get; set; }

    /// <summary>Call it only with objects that a queen has sent.</summary>
    public void Consider(IngressTable table, IEnumerable<Node> nodes)
    {
        string[] unguarded = [.. nodes.Where(node => HiveIngress.IsServing(node) && !HiveIngress.Guards(node)).Select(node => node.Name)];
        var all = table.All.SelectMany(one => one.Ingresses);
        Volatile.Write(ref _current, () => all.SelectMany(one => WarningsOf(one.Ingress, one.Options, unguarded)));
    }

    /// <summary>A warning is sent in its second round, because a new Secret needs a moment to arrive.</summary>
    public async Task RunAsync(LoopRun run)
    {
        Dictionary<Warning, long?> sentAt = [];
        while (true)
        {
            await run.NextBeatAsync(Round);
            Warning[] current = [.. Volatile.Read(ref _current)().Distinct()];
            Warning[] due = [.. current.Where(one => sentAt.TryGetValue(one, out long? at)
                && (at is null || options.Clock.GetElapsedTime(at.Value) > RepeatAfter)).Take(MostInRound)];
            sentAt = current.ToDictionary(one => one, sentAt.GetValueOrDefault);
            foreach (Warning warning in due)
            {
                if (await SendAsync(warning, run.Cancellation)) sentAt[warning] = options.Clock.GetTimestamp();
            }
        }
    }

    private IEnumerable<Warning> WarningsOf(Ingress ingress, IngressOptions asked, string[] unguarded)
    {
        ObjectMeta meta = ingress.Metadata;
        Warning About(string reason, string message) => new(meta.Namespace, meta.Name, meta.Uid, reason, message);

        if (asked.RefusalText is { } refusal) yield return About("NotServed", refusal);
        if (asked.IgnoredText is { } ignored) yield return About("AnnotationIgnored", ignored);
        foreach (IngressFlaw flaw in Flaws?[(meta.Namespace, meta.Name)].DistinctBy(one => one.Kind) ?? [])
        {
            if (flaw.Kind is not (FlawKind.PasswordsMissing or FlawKind.CertificateBorrowed)) yield return About($"{flaw.Kind}", flaw.Text);
        }
        if (asked.IsGuarded && unguarded.Length > 0)
        {
            yield return About("NotProtected", "Drones of an earlier release serve this Ingress to all callers. Upgrade them: "
                + string.Join(", ", unguarded.Take(ShownNodes)) + (unguarded.Length > ShownNodes ? " and others" : ""));
        }
        if (asked.Passwords is not { } basic) yield break;
        PasswordFile? file = passwords(new SecretName(meta.Namespace, basic.Secret))?.FileOf(basic);
        if (file is null)
        {
            yield return About("PasswordsMissing", $"The routes of this Ingress answer 503. Create the Secret {basic.Secret}"
                + $"{(basic.IsMap ? "" : " with the key auth")}. If it exists, upgrade all queens, so that drones may read it");
        }
        else if (file.Unusable > 0)
        {
            yield return About("PasswordsUnusable", $"{file.Unusable} of the users in the Secret {basic.Secret} cannot log in, "
                + "because their hashes have an unknown form or are too costly. Make them with htpasswd -B");
        }
    }

    /// <summary>False if no queen has answered.</summary>
    private async Task<bool> SendAsync(Warning warning, CancellationToken cancellation)
    {
        var about = new ObjectReference
        {
            Kind = "Ingress",
            ApiVersion = "networking.k8s.io/v1",
            Namespace = warning.Namespace,
            Name = warning.Name,
            Uid = warning.Uid,
        };
        if (DerivedIngress.SourceOf(warning.Name) is { } real)
        {
            about = about with { Kind = real.Kind, ApiVersion = $"{GatewayApi.Group}/v1", Name = real.Name };
        }
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(warning.Uid + warning.Message)))[..16];
        Event news = NetworkEvents.Compose(options, warning.Reason, warning.Message, about, "hive-ingress");
        string name = $"{about.Name[..Math.Min(about.Name.Length, LongestName)].TrimEnd('.', '-')}.{hash}";
        ApiAnswer answer = await client.CreateAsync($"/api/v1/namespaces/{warning.Namespace}/events",
            HiveJson.ToNode(news with { Metadata = news.Metadata with { Name = name } }), cancellation);
        return answer.Code is not (0 or 429 or >= 500);
    }

    private sealed record Warning(string Namespace, string Name, string Uid, string Reason, string Message);
}
