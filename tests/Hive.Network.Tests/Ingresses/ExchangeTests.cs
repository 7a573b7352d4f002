using Xunit;

namespace Hive.Network.Tests.Ingresses;

public sealed class ExchangeTests
{
    [Fact]
    public async Task Each_exchange_of_the_table_has_its_expected_facts()
    {
        await using ExchangePlayer player = await ExchangePlayer.StartAsync();
        var wrong = new List<string>();
        foreach (Exchange exchange in Exchange.Table)
        {
            Assert.NotEmpty(exchange.Expected);
            Dictionary<string, string> facts = await player.PlayAsync(exchange, player.HivePort);
            var seen = exchange.Expected.Select(line => line.Split(':')[0]).Select(name => $"{name}: {facts.GetValueOrDefault(name, "-")}");
            wrong.AddRange(seen.Except(exchange.Expected).Select(fact => $"{exchange.Name}: {fact}"));
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }
}
