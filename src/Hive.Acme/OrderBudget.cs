using Hive.Objects;

namespace Hive.Acme;

/// <summary>Shares the authority's limits. A namespace takes only a part of what the others have left, so some always remains.</summary>
/// <param name="records">Read at each question, so that it shows the orders that have just begun.</param>
public sealed class OrderBudget(IEnumerable<CertificateRecord> records, HostHolds holds, ClusterSettings settings, DateTimeOffset now)
{
    private const double AccountShare = 0.8, DomainShare = 0.5;

    private readonly string _authority = AcmeSecrets.Digest(settings.Get(AcmeSettings.Directory));

    /// <summary>Costs only grow during a round. Thousands of waiting Secrets would otherwise each count all records.</summary>
    private readonly HashSet<(string Namespace, string? Domain)> _spent = [];

    private ILookup<string, string> Users => field ??= holds.All.ToLookup(hold => DomainOf(hold.Host), hold => hold.Namespace);

    /// <summary>The week's orders that were neither renewals nor failures.</summary>
    private ILookup<string?, OrderCost> ByHostSet => field ??= records.SelectMany(one => one.Costs)
        .Where(cost => cost.Authority == _authority && now - cost.At < Bounds.Week && cost.Domains.Count > 0)
        .ToLookup(cost => cost.HostSet);

    /// <summary>Returns null unless Let's Encrypt will soon refuse another certificate for exactly these hosts.</summary>
    public string? WarningOf(IEnumerable<string> hosts)
    {
        if (settings.Get(AcmeSettings.Directory) != AcmeSettings.Directory.Default) return null;
        int count = ByHostSet[OrderCost.HostSetOf(hosts)].Count();
        if (count < Bounds.EqualToWarn) return null;
        return $"its hosts got {count} new certificates within a week, and Let's Encrypt allows {Bounds.EqualCertificates}";
    }

    /// <summary>Estimates the registered domain. Under an unknown public ending, more namespaces share a budget than need to.</summary>
    public static string DomainOf(string host)
    {
        string[] labels = host.Split('.');
        bool hasLongEnding = labels is [.., "ac" or "co" or "com" or "edu" or "gov" or "net" or "org", { Length: 2 }];
        return string.Join('.', labels.TakeLast(hasLongEnding ? 3 : 2));
    }

    /// <summary>Returns null if the namespace may begin an order that counts for these domains.</summary>
    public OrderStatus? Refusal(string space, IEnumerable<string> domains)
    {
        if (IsSpent(space, domain: null, AcmeSettings.OrderLimit, AccountShare, cost => now - cost.At < Bounds.OrderWindow))
        {
            return Wait("the orders of three hours", AcmeSettings.OrderLimit);
        }
        string? spent = domains.Where(domain => Users[domain].Any(user => user != space)).FirstOrDefault(domain =>
            IsSpent(space, domain, AcmeSettings.DomainLimit, DomainShare,
                cost => now - cost.At < Bounds.Week && cost.Domains.Contains(domain)));
        return spent is null ? null : Wait($"the week's certificates for {spent}", AcmeSettings.DomainLimit);
    }

    /// <summary>True if other orders must end first. Two orders of one host would share a challenge or a DNS record.</summary>
    public bool MustQueue(string space, IReadOnlyList<string> hosts)
    {
        static string Bare(string host) => host.TrimStart('*', '.');
        string[] open = [.. records.Where(one => one.Namespace == space && one.Status is not null)
            .SelectMany(one => one.Order?.Hosts ?? []).Select(Bare)];
        return open.Length >= Bounds.OpenHosts || open.Intersect(hosts.Select(Bare)).Any()
            || records.Where(one => one.Status is not null).Sum(one => one.Order?.Hosts.Count ?? 0) >= Bounds.AllOpenHosts;
    }

    private static OrderStatus Wait(string what, Setting limit) => new(OrderPhase.Waiting, $"this namespace has used its share of {what}",
        $"Wait, or let an administrator raise the setting {limit.Name} if the authority allows more.");

    private bool IsSpent(string space, string? domain, Setting<int> limit, double share, Func<OrderCost, bool> counts)
    {
        int Used(bool own) => records.Where(one => (one.Namespace == space) == own)
            .SelectMany(one => one.Costs).Count(cost => cost.Authority == _authority && counts(cost));
        bool isSpent = _spent.Contains((space, domain)) || Used(own: true) >= share * (settings.Get(limit) - Used(own: false));
        if (isSpent) _spent.Add((space, domain));
        return isSpent;
    }
}
