using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests.Acme;

/// <summary>An administrator edits or deletes the Secrets of the leader.</summary>
public sealed class AcmeDamageTests
{
    [Theory]
    [InlineData("{")]
    [InlineData("""{"namespace":"default","secret":"web","namespaceUid":"","costs":[null]}""")]
    [InlineData("""{"namespace":"other","secret":"shop","namespaceUid":"","costs":[]}""")]
    public async Task Damaged_record_is_rebuilt_without_an_order_and_renewed(string text)
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await MustGoOnAsync(site, () => EditAsync(site, AcmeSecrets.RecordOf("default", "web"), "record", text));
        Assert.Equal("web", $"{JsonNode.Parse(site.RecordOf("web", "record"))!["secret"]}");
        string first = site.ChainOf("web");
        site.Hours = 7;
        await site.UntilDeliveredAsync("web", first);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unusable_account_key_is_replaced_and_kept(bool hasOtherCurve)
    {
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        string key = hasOtherCurve ? other.ExportECPrivateKeyPem() : "no key";
        await using AcmeSite site = await AcmeSite.StartAsync();
        await MustGoOnAsync(site, () => EditAsync(site, AcmeSecrets.Account, "key", key));
        Assert.Equal(key, site.TextOf(AcmeSecrets.Namespace, AcmeSecrets.Account, "unusable-key"));
    }

    [Theory]
    [InlineData(AcmeSecrets.Account)]
    [InlineData(AcmeSecrets.Hosts)]
    [InlineData(AcmeSecrets.Challenges)]
    public async Task Deleted_Secret_stops_nothing(string name)
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await MustGoOnAsync(site, () => site.Api.DeleteAsync($"{AcmeSite.OwnSecrets}/{name}"));
    }

    [Fact]
    public async Task Stray_Secret_with_the_name_of_a_record_stops_nothing()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await MustGoOnAsync(site, () => site.Api.PostAsync(AcmeSite.OwnSecrets, """{"metadata":{"name":"hive-acme-for-staging"}}"""));
    }

    [Fact]
    public async Task Immutable_Secret_is_a_trouble_at_its_renewal()
    {
        await using AcmeSite site = await AcmeSite.StartAsync();
        await site.ObtainAsync("web");
        await site.Api.PatchAsync($"{AcmeSite.Secrets}/web", """{"immutable":true}""");
        site.Hours = 7;
        await site.UntilSaysAsync("web", "immutable");
        Assert.Contains("certificate-order", await site.WhyAsync(), StringComparison.Ordinal);
    }

    private static async Task MustGoOnAsync(AcmeSite site, Func<Task> damage)
    {
        await site.ObtainAsync("web");
        string first = site.ChainOf("web");
        await damage();
        await site.ObtainAsync("later");
        Assert.Equal((first, 2), (site.ChainOf("web"), site.Authority.Orders.Count));
    }

    private static async Task EditAsync(AcmeSite site, string name, string key, string text) =>
        await site.Api.PatchAsync($"{AcmeSite.OwnSecrets}/{name}",
            $"{new JsonObject { ["stringData"] = new JsonObject { [key] = text } }}");
}
