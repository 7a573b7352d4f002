using System.Net.Sockets;
using System.Text;
using Hive.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Hive.Tests;

/// <summary>What a daemon tells systemd about its start.</summary>
public sealed class ReadinessTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Service_reports_that_it_is_ready_only_if_it_has_not_failed(bool hasFailed)
    {
        string folder = Directory.CreateTempSubdirectory("hive-notify-").FullName;
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(Path.Combine(folder, "notify")));
        Environment.SetEnvironmentVariable("NOTIFY_SOCKET", Path.Combine(folder, "notify"));
        using ILoggerFactory loggers = LoggerFactory.Create(_ => { });
        using var stop = new CancellationTokenSource();
        var failure = new TaskCompletionSource<Exception>();
        if (hasFailed) failure.SetResult(new IOException("the disk is full"));

        Task<int> serving = Lifetime.RunAsync(lifetime => Serving.UntilStoppedAsync("queen-1", failure.Task, lifetime, loggers),
            stop.Token);
        if (!hasFailed)
        {
            byte[] said = new byte[64];
            int length = await manager.ReceiveAsync(said).WaitAsync(Poll.Limit);
            Assert.Equal("READY=1", Encoding.UTF8.GetString(said, 0, length));
            await stop.CancelAsync();
        }

        Assert.Equal(!hasFailed, await serving.WaitAsync(Poll.Limit) == 0);
        Assert.Equal(0, manager.Available);
        Environment.SetEnvironmentVariable("NOTIFY_SOCKET", null);
        Directory.Delete(folder, recursive: true);
    }
}
