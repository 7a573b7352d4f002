using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace Hive.Objects.Tests;

public sealed class HostOwnersTests
{
    private static readonly string[] Hosts = ["shop.test", "*.shop.test", "a.shop.test", "*.a.shop.test", "b.a.shop.test"];
    private static readonly string[] Spaces = ["shop", "blog", "docs"];

    [Fact]
    public void Setting_beats_stored_hold_which_beats_the_oldest_route()
    {
        HostUse[] uses = UsesOf(Naming("shop.test", "late", day: 2), Naming("shop.test", "early", day: 1));
        HostHold[] stored = [new("shop.test", "stored")];

        Assert.Equal("early", Assert.Single(new HostOwners([], [], uses).Of("shop.test")).Namespace);
        Assert.Equal("stored", Assert.Single(new HostOwners([], stored, uses).Of("shop.test")).Namespace);
        Assert.Equal("given", Assert.Single(new HostOwners([new("shop.test", "given")], stored, uses).Of("shop.test")).Namespace);
    }

    [Fact]
    public void Older_namespace_is_warned_after_an_administrator_gave_its_host_away()
    {
        Ingress[] served = [Naming("shop.test", "shop", day: 1), Naming("shop.test", "blog", day: 2)];

        IngressFlaw[] flaws = [.. SharedHosts.Among(served, [new("shop.test", "blog")])];

        Assert.Contains(flaws, flaw => flaw is { Namespace: "shop", Text: "the host shop.test belongs to another namespace" });
        Assert.Empty(SharedHosts.Among(served, [new("shop.test", "blog"), new("shop.test", "shop")]));
    }

    [Fact]
    public void Guest_cannot_share_the_host_with_a_third_namespace()
    {
        HostUse[] uses = UsesOf(Naming("shop.test", "shop", day: 1, "blog"), Naming("shop.test", "blog", day: 2, "docs"));

        var owners = new HostOwners([], [], uses);

        Assert.False(owners.IsForeign("shop.test", "blog"));
        Assert.True(owners.IsForeign("shop.test", "docs"));
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData("blog", 0)]
    public void Owners_of_the_same_age_are_warned_unless_one_shares(string sharedWith, int warned)
    {
        Ingress[] served = [Naming("shop.test", "shop", day: 1, sharedWith), Naming("shop.test", "blog", day: 1)];

        Assert.Equal(warned, SharedHosts.Among(served, []).DistinctBy(flaw => flaw.Namespace).Count());
    }

    [Fact]
    public void Drones_and_admission_agree_whether_a_new_route_takes_a_foreign_host() => Prop.ForAll<(byte, byte, byte)[]>(choices =>
    {
        List<Ingress> served = [];
        foreach ((byte hostChoice, byte spaceChoice, byte guest) in choices)
        {
            string host = Hosts[hostChoice % Hosts.Length], space = Spaces[spaceChoice % Spaces.Length];
            bool isRefused = new HostOwners([], [], UsesOf([.. served])).IsForeign(host, space);

            served.Add(Naming(host, space, served.Count, Spaces[guest % Spaces.Length]));

            string warning = $"the host {host} belongs to another namespace";
            bool isWarned = SharedHosts.Among(served, []).Any(flaw => flaw.Namespace == space && flaw.Text == warning);
            // A new wildcard over foreign hosts is refused for its certificate's sake. It takes none of their calls.
            if (!isRefused || !host.StartsWith('*')) Assert.Equal(isRefused, isWarned);
        }
    }).Check(Config.QuickThrowOnFailure.WithReplay(1, 1));

    private static HostUse[] UsesOf(params Ingress[] all) => [.. all.Select(one => new HostUse(one.Spec.Rules[0].Host, one.Metadata))];

    private static Ingress Naming(string host, string space, int day, string sharedWith = "") => new()
    {
        Metadata = new()
        {
            Namespace = space,
            CreationTimestamp = Time.From(DateTimeOffset.UnixEpoch.AddDays(day)),
            Annotations = StringMap.Of((Confinement.ShareHosts, sharedWith)),
        },
        Spec = new() { Rules = [new() { Host = host }] },
    };
}
