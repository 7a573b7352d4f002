using System.Net;
using Hive.Network.Dns;
using Hive.Objects.Contracts;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Network.Tests;

public sealed class DnsFailureTests
{
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void Only_the_bare_name_of_a_failed_lookup_is_reported()
    {
        var lookups = new FailedLookups(_clock);
        void Ask(string name, DnsCode code) => lookups.Count(IPAddress.Loopback, new DnsQuestion(name, DnsType.A), code);
        Ask("good.test.lan", DnsCode.NoSuchName);
        Ask("good.test", DnsCode.Ok);
        Ask("bad.test.lan", DnsCode.NoSuchName);
        Ask("bad.test", DnsCode.NoSuchName);

        Assert.Equal([new FailedName("127.0.0.1", "bad.test", IsUnanswered: false)], lookups.Close());
        _clock.Advance(TimeSpan.FromMinutes(7));
        Assert.Empty(lookups.Close());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Name_servers_are_reported_only_while_their_silence_lasts(bool hasAnswered)
    {
        var outages = new NameServerOutages(_clock);
        IPEndPoint[] servers = [new(IPAddress.Loopback, 53)];
        if (hasAnswered) outages.Count(servers, isAnswered: true);
        for (int query = 0; query < 5; query++)
        {
            Assert.Empty(outages.Close());
            outages.Count(servers, isAnswered: false);
            _clock.Advance(TimeSpan.FromSeconds(2));
        }

        Assert.Equal([new SilentNameServers("127.0.0.1:53", hasAnswered)], outages.Close());
        outages.Count(servers, isAnswered: true);
        Assert.Empty(outages.Close());
    }
}
