using System.Net;
using Hive.Network.Nftables;
using Hive.Network.Services;
using Xunit;

namespace Hive.Network.Tests;

public sealed class ServiceRulesetTests
{
    [Fact]
    public void Change_of_one_service_does_not_rewrite_the_others()
    {
        ServicePortRule[] many = [.. Enumerable.Range(1, 500).Select(i => Rule($"default/s{i}/http", i, "10.42.0.5"))];
        NftContents before = ServiceRuleset.Write(new ServiceTable([.. many]));
        NftContents after = ServiceRuleset.Write(new ServiceTable([many[0] with { Backends = [Backend("10.42.0.6")] }, .. many[1..]]));

        Assert.Equal("""
            flush chain ip t all/tcp/default/s1/http
            add rule ip t all/tcp/default/s1/http meta l4proto tcp numgen random mod 1 0 dnat ip to 10.42.0.6:8080
            add element ip t to-itself { 10.42.0.6 . 10.42.0.6 }

            """, NftContents.Difference("t", before, after));
        Assert.Equal("", NftContents.Difference("t", after, after));
    }

    [Fact]
    public void Incremental_changes_give_the_same_ruleset_as_a_full_write()
    {
        var random = new Random(7);
        NftContents now = new();
        var kernel = new NftModel();
        for (int step = 0; step < 300; step++)
        {
            ServicePortRule[] rules = [.. Enumerable.Range(1, 12).Where(_ => random.Next(3) > 0)
                .Select(i => Rule($"default/s{i}/http", i,
                    [.. Enumerable.Range(1, random.Next(4)).Select(b => $"10.42.0.{b + random.Next(3)}").Distinct()]) with
                {
                    Affinity = random.Next(3) == 0 ? TimeSpan.FromSeconds(60) : TimeSpan.Zero, ExternalLocal =
                        random.Next(3) == 0, NodePort = random.Next(2) * (30_000 + i),
                })];
            NftContents next = ServiceRuleset.Write(new ServiceTable([.. rules]));
            kernel.Apply(NftContents.Difference("t", now, next));
            Assert.Equal(new NftModel(NftContents.Difference("t", new NftContents(), next)).ToString(), kernel.ToString());
            now = next;
        }
    }

    [Fact]
    public void Local_traffic_policy_restricts_outside_callers_but_not_pods()
    {
        ServicePortRule rule = Rule("default/web/http", 9, "10.42.0.5") with { ExternalLocal = true, NodePort = 30_080 };
        rule = rule with { Backends = [.. rule.Backends, new Backend(IPAddress.Parse("10.42.1.5"), 8080, false)] };
        NftContents contents = ServiceRuleset.Write(new ServiceTable([rule]));

        Assert.Equal("goto outside/tcp/default/web/http", contents.Elements[("node-ports", "tcp . 30080")]);
        Assert.Equal("goto all/tcp/default/web/http", contents.Elements[("addresses", "10.43.0.9 . tcp . 80")]);
        Assert.Equal(["ct mark and 0x00400000 == 0 goto all/tcp/default/web/http", "goto local/tcp/default/web/http"],
            contents.Chains["outside/tcp/default/web/http"].ToArray());
        Assert.DoesNotContain("10.42.1.5", Assert.Single(contents.Chains["local/tcp/default/web/http"]), StringComparison.Ordinal);
    }

    private static ServicePortRule Rule(string name, int number, params string[] backends) => new()
    {
        Name = name,
        Transport = Transport.Tcp,
        ClusterAddresses = [IPAddress.Parse($"10.43.{number / 250}.{number % 250}")],
        Port = 80,
        Backends = [.. backends.Select(Backend)],
    };

    private static Backend Backend(string address) => new(IPAddress.Parse(address), 8080, true);

    /// <summary>Simulates the state of nft after a transaction, and rejects what nft would reject.</summary>
    private sealed class NftModel
    {
        private readonly SortedDictionary<string, string> _parts = new(StringComparer.Ordinal);

        public NftModel(string transaction = "") => Apply(transaction);

        public void Apply(string transaction)
        {
            foreach (string line in transaction.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                string[] words = line.Split(' ', 6);
                string key = $"{(words[1] == "rule" ? "chain" : words[1])} {words[4]}", rest = words.Length > 5 ? words[5] : "";
                switch (words[0], words[1])
                {
                    case ("add", "chain" or "set"): _parts.Add(key, rest); break;
                    case ("add", "rule"): _parts[key] += rest + ";"; break;
                    case ("flush", _): Assert.Contains(key, _parts.Keys); _parts[key] = ""; break;
                    case ("delete", "element"):
                        foreach (string element in Elements(rest)) Assert.True(
                        _parts.Remove($"{key} {element}"), line); break;
                    case ("add", "element"): foreach (string element in Elements(rest)) _parts.Add($"{key} {element}", ""); break;
                    default: Assert.True(_parts.Remove(key), line); break;
                }
            }
        }

        public override string ToString() => string.Join('\n', _parts.Select(p => $"{p.Key}: {p.Value}"));

        private static string[] Elements(string braced) => braced.Trim('{', '}', ' ').Split(", ");
    }
}
