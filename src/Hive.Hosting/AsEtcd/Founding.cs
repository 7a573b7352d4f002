using System.Globalization;
using Hive.Configuration;

namespace Hive.Hosting.AsEtcd;

/// <summary>Derives the ids of a new cluster from <c>--initial-cluster</c>, so that all its members compute the same ones.</summary>
internal static class Founding
{
    /// <param name="restored">The digest of the state with which the cluster begins. Members that have restored different snapshots
    /// then refuse each other. Zero for an empty state.</param>
    /// <exception cref="UsageException">The flags contradict each other.</exception>
    public static MemberIdentity Of(EtcdFlags flags, ulong restored = 0)
    {
        string name = flags["name"];
        EtcdUrl[] advertised = EtcdUrl.ListOf(flags, "initial-advertise-peer-urls");
        SortedDictionary<string, EtcdUrl> members = flags.Has("initial-cluster")
            ? Members(flags)
            : new(StringComparer.Ordinal) { [name] = advertised.Length > 0 ? EtcdUrl.ForPeers(advertised) : new(false, "localhost", 2380) };
        if (!members.TryGetValue(name, out EtcdUrl? own)) throw flags.Wrong("initial-cluster", $"it has no member \"{name}\" (--name)");
        if (advertised.Length > 0 && !advertised.Any(url => url == own || url.Resolve().Intersect(own.Resolve()).Any()))
        {
            throw flags.Wrong("initial-advertise-peer-urls", $"--initial-cluster has {own} for {name}");
        }
        if (members.Values.Distinct().Count() < members.Count) throw flags.Wrong("initial-cluster", "two members have the same address");
        if (members.Values.Any(url => url.IsTls != own.IsTls)) throw flags.Wrong("initial-cluster", "Hive needs http for all, or https");
        string seed = string.Create(CultureInfo.InvariantCulture, $"{flags["initial-cluster-token"]} {restored:x}");
        Founder[] founders = [.. members.Select(one => new Founder(Id($"member {seed} {one.Value}"), one.Key, $"{one.Value}"))];
        string cluster = Id($"etcd {string.Join(' ', founders.Select(founder => founder.Id).Order(StringComparer.Ordinal))}");
        return new MemberIdentity(MemberIdentity.OwnLevel, cluster, founders.Single(founder => founder.Name == name).Id, founders);
    }

    private static SortedDictionary<string, EtcdUrl> Members(EtcdFlags flags) => new(flags.List("initial-cluster")
        .Select(entry => entry.Split('=', 2) is [{ Length: > 0 } name, var url]
            ? (Name: name, Url: EtcdUrl.Parse(url, flags, "initial-cluster"))
            : throw flags.Wrong("initial-cluster", $"\"{entry}\" is not NAME=URL"))
        .GroupBy(entry => entry.Name, entry => entry.Url).ToDictionary(same => same.Key, same => EtcdUrl.ForPeers([.. same])),
        StringComparer.Ordinal);

    private static string Id(string text) => MemberIdentity.Text(ClusterFile.StableHash(text));
}
