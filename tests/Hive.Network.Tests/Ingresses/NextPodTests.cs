using System.Net;
using Hive.Network.Ingresses;
using Hive.Network.Services;
using Hive.Objects;
using Hive.TestKit;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

public sealed class NextPodTests
{
    [Theory]
    [InlineData("Content-Length: 2\r\n\r\nab")]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n")]
    public async Task Body_reaches_the_next_pod_if_the_first_refuses_the_connection(string body)
    {
        IReadOnlyList<int> ports = FreePorts.Take(3);
        var door = new IPEndPoint(IPAddress.Loopback, ports[0]);
        var alive = new IPEndPoint(IPAddress.Loopback, ports[1]);
        var gone = new IPEndPoint(IPAddress.Parse("127.0.0.2"), ports[2]);
        await using var pod = await Wire.ServeAsync(alive, Wire.EchoAsync);
        await using var proxy = new IngressProxy(door.Address, new(door.Port, 0), _ => throw new InvalidOperationException(), _ => null);
        EndpointSlice[] slices = [SliceOf("shop", alive), SliceOf("shop", gone)];
        var table = IngressTable.Build([Route("shop", "/")], [ServiceOf("shop", alive)], slices, new EndpointReach("here", []));
        Assert.Equal(2, table.Find(Host, "/")!.Target.Origins.Length);
        Assert.Null(await proxy.ApplyAsync(table, CancellationToken.None));

        for (int turn = 0; turn < 4; turn++)
        {
            string answer = await Wire.SendAsync(door, $"POST / HTTP/1.1\r\nHost: {Host}\r\nConnection: close\r\n{body}");
            Assert.Contains("pod body ab\n", answer, StringComparison.Ordinal);
        }
    }
}
