using Hive.Network.Dns;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Network.Tests;

public sealed class DeniedNamesTests
{
    private readonly DeniedNames _denied = new();

    [Fact]
    public void Service_is_reported_only_while_pods_keep_asking_for_it()
    {
        Ask("once.shop.svc.cluster.local");
        for (int round = 0; round < 4; round++)
        {
            Assert.Empty(_denied.Close());
            Ask("db.shop.svc.cluster.local");
            Ask("example.com.shop.svc.cluster.local");
        }

        Assert.Equal([new DeniedService("shop", "db")], _denied.Close());
        for (int round = 0; round < 15; round++) _denied.Close();
        Assert.Empty(_denied.Close());
    }

    private void Ask(string name)
    {
        byte[] question = DnsMessage.WriteQuestion(1, new DnsQuestion(name, DnsType.A));
        byte[] buffer = [.. question, .. new byte[512]];
        int length = new EncodedAnswers().TryAnswer(new ClusterNames([], []), buffer, question.Length);
        _denied.Count(buffer.AsSpan(0, length));
    }
}
