using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Drone.Shell;
using Hive.Hosting;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Tests;

/// <summary>A drone's calls for the encrypted network, against a mock queen.</summary>
public sealed class QueenCallTests
{
    [Theory]
    [InlineData("403 Forbidden", false)]
    [InlineData("404 Not Found", false)]
    [InlineData("200 OK", true)]
    public async Task Refusal_does_not_count_as_settings(string status, bool isHeard)
    {
        await using var queen = MockServer.Tcp();
        using var client = new KubernetesClient(new QueenPool([new Uri($"http://{queen.Address}")], new ClientCredentials(null, null)));
        using var stop = new CancellationTokenSource();
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        var settings = new KnownSettings(folder.FullName, new RenewalNews(TimeProvider.System), TimeProvider.System, NullLogger.Instance);
        Task following = settings.FollowAsync(client, () => { }, LoopRun.Unsupervised(TimeProvider.System, stop.Token));

        await AnswerAsync(queen, status + "\r\nContent-Length: 13", """{"chosen":{}}""");
        await Poll.UntilAsync(() => settings.IsHeard || settings.IsRefused, "the answer has arrived");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
        folder.Delete(recursive: true);

        Assert.Equal((isHeard, !isHeard), (settings.IsHeard, settings.IsRefused));
    }

    [Fact]
    public async Task Drone_opens_many_callbacks_at_once_when_many_calls_wait()
    {
        await using MockServer queen = MockServer.Tcp(), drone = MockServer.Tcp();
        using var key = ECDsa.Create();
        using X509Certificate2 unused = new CertificateRequest("CN=n1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        var options = new DroneOptions
        {
            NodeName = "n1",
            Queens = new QueenAddresses([new Uri($"http://{queen.Address}")]),
            Certificate = unused,
            Authority = unused,
            DataDirectory = "",
            Listen = drone.Address,
        };
        using var stop = new CancellationTokenSource();
        Task offering = new QueenCallbacks(options, () => true).RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        const string Switching = "101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: tcp";

        await AnswerAsync(queen, Switching, $"{(char)100}");
        for (int ready = 0; ready < 32; ready++) await AnswerAsync(queen, Switching, "");
        await drone.NextAsync();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => offering);

        Assert.Equal(1, drone.Accepted);
    }

    private static async Task AnswerAsync(MockServer queen, string head, string body)
    {
        await using var stream = new NetworkStream(await queen.NextAsync());
        using var reader = new StreamReader(stream);
        while (await reader.ReadLineAsync() is { Length: > 0 }) continue;
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {head}\r\n\r\n{body}"));
    }
}
