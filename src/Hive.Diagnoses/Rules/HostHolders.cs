namespace Hive.Diagnoses;

/// <summary>Tells an administrator which namespace holds a host, for how long, and how to change that.</summary>
internal static class HostHolders
{
    public static IEnumerable<string> Describe(NamespaceView space, Ingress ingress, string secret)
    {
        ClusterView cluster = space.Cluster;
        IEnumerable<string> hosts = ingress.Spec.Tls.Where(tls => tls.SecretName == secret).SelectMany(tls => tls.Hosts).Distinct();
        List<string> held = [], users = [];
        foreach (string host in space.Budget.Each(hosts))
        {
            string covering = cluster.Holds.Contains(host) ? host : HostHolds.WildcardOver(host);
            if (cluster.Holds[covering].FirstOrDefault(one => one.Namespace != space.Name) is not { } hold) continue;
            held.Add(host);
            if (hold.UnusedSince == 0 && hold.Host == host) users.Add(hold.Namespace);
            if (held.Count <= DiagnosisLimits.Names) yield return $"namespace {hold.Namespace} holds {hold.Host}{EndOf(cluster, hold)}";
        }
        if (held.Count == 0) yield break;

        IEnumerable<NameGrant> grants = cluster.AllSettings.Get(AcmeSettings.Hosts).Where(grant => !held.Contains(grant.Name))
            .Concat(held.Select(host => new NameGrant(host, space.Name)));
        string value = string.Join(',', grants.Select(grant => $"{grant.Name}={grant.Namespace}"));
        yield return $"to give it to {space.Name}: {ShellCommand.Of($"hive config set acmeHosts {value}")}";
        if (users.Count > 0) yield return $"also remove it from the routes of {Words.List(users.Distinct())}, which would keep their calls";
    }

    private static string EndOf(ClusterView cluster, HostHold hold)
    {
        if (hold.UnusedSince is <= 0 or > uint.MaxValue) return "";
        DateTimeOffset end = DateTimeOffset.FromUnixTimeSeconds(hold.UnusedSince) + HostHolds.LapseOf(hold.Host, cluster.AllSettings);
        return $" for another {Words.Span(end - cluster.Now)}, though it no longer uses it";
    }
}
