using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests.Acme;

public sealed class AcmeShareTests
{
    [Fact]
    public async Task Refused_hosts_get_few_records_and_hold_up_no_order()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        int[] numbers = [.. Enumerable.Range(0, 100)];
        string wildcards = string.Join(',', numbers.Select(n => $$"""{"hosts":["*.w{{n}}.test"],"secretName":"w{{n}}"}"""));
        await site.Api.PostAsync("/apis/networking.k8s.io/v1/namespaces/default/ingresses", $$"""
            {"metadata":{"name":"many"},"spec":{"ingressClassName":"hive","rules":[{"host":"w.test"}],"tls":[{{wildcards}}]} }
            """);

        await site.ObtainAsync("web");

        Assert.InRange(numbers.Count(n => site.RecordOf($"w{n}", "status").Length > 0), 1, 20);
    }

    [Fact]
    public async Task Hosts_are_held_without_ACME_once_a_namespace_is_confined()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await site.SetAsync(("acmeAcceptTerms", "false"));
        await site.Api.PostAsync("/api/v1/namespaces", """{"metadata":{"name":"blog","labels":{"hive.io/confined":"true"}}}""");

        await site.AskAsync("web");

        string Holds() => site.TextOf(AcmeSecrets.Namespace, AcmeSecrets.Hosts, HostHolds.Key);
        await Poll.UntilAsync(() => Holds().Contains("web.shop.test", StringComparison.Ordinal), "the hold");
    }
}
