using Hive.Features.Acme;
using Xunit;

namespace Hive.Api.Tests.Acme;

/// <summary>The ways in which authorities say no.</summary>
public sealed class RefusalTests
{
    [Theory]
    [InlineData("""{"type":"malformed","detail":"a.test","subproblems":[{"identifier":{"value":"b.test"}}]}""", "b.test")]
    [InlineData("""{"type":"rejectedIdentifier","detail":"Cannot issue for \"b.test\": policy"}""", "b.test")]
    [InlineData("""{"type":"serverInternal","detail":"b.test"}""", "")]
    public void Problem_names_its_hosts(string problem, string hosts) => Assert.Equal(
        hosts, string.Concat(new AcmeAnswer(400, problem, null, null, null).ToFailure().Hosts!.Intersect(["a.test", "b.test"])));

    [Fact]
    public void Bare_array_is_a_list_of_orders() => Assert.Single(new AcmeAnswer(200, """["a"]""", null, null, null).Items("orders"));

    [Theory]
    [InlineData("https://www.shop.test/token", true)]
    [InlineData("https://shop.test:8443/token", false)]
    [InlineData("https://shop.test/other", false)]
    [InlineData("http://192.0.2.1/token", false)]
    public void Self_check_follows_a_redirect_only_to_the_same_path_of_a_name(string location, bool follows) =>
        Assert.Equal(follows, SelfCheck.MayFollow(new Uri(location), "/token"));

    [Theory]
    [InlineData("pending", "the authority says: words about caa")]
    [InlineData("processing", "does not finish its validation")]
    public async Task Validation_that_stays_open_fails_and_an_annotation_tries_again(string status, string words)
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await site.SetAsync(("acmeProfile", "shortlived"));
        (site.Authority.FailsChallenges, site.Authority.FailedStatus) = (true, status);
        await site.AskAsync("web");
        await Poll.UntilAsync(() => site.Authority.Paths.Contains("/challenge/0"), "the validation has begun");
        site.Hours = 0.2;
        await Poll.UntilAsync(() =>
        {
            // If the jump fell into a call, the next one is due two minutes later.
            site.Hours += TimeSpan.FromSeconds(2).TotalHours;
            return site.RecordOf("web", "record").Contains("\"endsOrder\":true", StringComparison.Ordinal);
        }, "the order has failed");
        Assert.Matches($"(?s)for web.shop.test, .*{words}.*To try now: hive patch", await site.WhyAsync());

        site.Authority.FailsChallenges = false;
        await site.Api.PatchAsync("/apis/networking.k8s.io/v1/namespaces/default/ingresses/web",
            """{"metadata":{"annotations":{"hive.io/acme-retry":"1"}}}""");
        await site.UntilDeliveredAsync("web");
        Assert.Equal("shortlived", $"{site.Authority.Orders.Last()["profile"]}");
    }
}
