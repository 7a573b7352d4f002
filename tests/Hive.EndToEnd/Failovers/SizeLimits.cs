using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>What a quota, and the size of a claim, refuse.</summary>
internal static class SizeLimits
{
    public static async Task RunAsync(StandbyShop shop)
    {
        await shop.AddClaimAsync("plain", kind: "local");
        await shop.RunWithAsync("plain", "head -c 20000000 /dev/urandom >/data/large");
        await CheckQuotaAsync(shop);

        string archive = Path.Combine(shop.Owner.Share, $"{Guid.NewGuid():N}.tar");
        await shop.HiveAsync("volume", "save", "plain", archive);
        await shop.AddClaimAsync("small");
        await ExpectRefusalAsync(shop, "exceed its size", "volume", "load", "small", archive);
        await shop.KubectlAsync(null, "delete", "pvc", "plain");
        await shop.UntilToldAsync("claim-outgrown");
        await shop.KubectlAsync(null, "delete", "pvc", "small");
    }

    private static async Task CheckQuotaAsync(StandbyShop shop)
    {
        await shop.KubectlAsync(null, "create", "quota", "copies", "--hard", "standby.storageclass.storage.k8s.io/requests.storage=410Mi");
        await shop.UntilAsync(async () => (await shop.GetAsync("resourcequotas/copies"))?["status"]?["used"] is null ? "no usage" : null);
        Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => shop.AddClaimAsync("surplus"));
        Assert.Contains("exceeded quota", refusal.Message, StringComparison.Ordinal);
        await ExpectRefusalAsync(shop, "would exceed the quota", "volume", "class", "plain", "standby");
        await shop.KubectlAsync(null, "delete", "quota", "copies");
    }

    private static async Task ExpectRefusalAsync(StandbyShop shop, string reason, params string[] words)
    {
        ToolResult result = await shop.Owner.TypeAsync([.. words, "-n", Shop.Owner.Namespace]);
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
    }
}
