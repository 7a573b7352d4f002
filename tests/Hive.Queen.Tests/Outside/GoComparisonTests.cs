using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Hive.Platform.Certificates;
using Hive.Platform.Outside;
using Xunit;

namespace Hive.Queen.Tests.Outside;

/// <summary>Compares the rules for outside servers with Go's library. <c>HIVE_CHAINS</c> is the number of chains.</summary>
public sealed class GoComparisonTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-go-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Generated_chains_get_the_verdicts_of_go()
    {
        string count = Environment.GetEnvironmentVariable("HIVE_CHAINS") ?? "1500";
        string[] lines = await RunAsync(new(await BuildAsync(), ["chains", "1", count]));
        Verdict[] verdicts = [.. lines.Select(line => JsonSerializer.Deserialize<Verdict>(line)!)];

        Assert.InRange(verdicts.Count(go => go.Error.Length == 0), lines.Length / 4, lines.Length * 3 / 4);
        Assert.All(verdicts, go =>
        {
            string? hive = new ForeignTrust(Load(go.Anchors)).Judge(Load(go.Sent), go.Host.Length == 0 ? null : go.Host, Now);
            Assert.True(hive is null == (go.Error.Length == 0), $"{string.Join(", ", go.Changes)}; Go: {go.Error}; Hive: {hive}");
        });
    }

    [Fact]
    public async Task Proxies_are_those_of_go()
    {
        string[] servers =
        [
            "https://corp.test", "https://reg.corp.test", "https://REG.corp.test:5000", "http://reg.corp.test", "https://notcorp.test",
            "https://10.99.0.1", "https://10.99.0.1:5000", "https://10.98.0.1", "https://[fd00::1]", "https://[fd00::1]:5000",
            "https://localhost", "https://127.0.0.2", "https://[::1]",
        ];
        string[] values =
        [
            "", "*", "corp.test", ".corp.test", "*.corp.test", "CORP.test:5000", "corp.test:443", "other.test, corp.test ,", "orp.test",
            "10.99.0.0/16", "10.99.3.4/16", "10.99.0.1", "10.99.0.1:5000", "10.*", "fd00::/8", "fd00::1", "[fd00::1]:5000", ":443", "a,*",
        ];
        string program = await BuildAsync();
        foreach (string value in values)
        {
            string[] expected = await RunAsync(new(program, ["proxies", .. servers])
            {
                Environment = { ["HTTPS_PROXY"] = "http://a:1", ["HTTP_PROXY"] = "socks5://b:2", ["NO_PROXY"] = value, ["no_proxy"] = "" },
            });
            var rules = new ProxyRules("http://a:1", "socks5://b:2", value);
            string ProxyOf(string server) => rules.GetProxy(new Uri(server))?.ToString().TrimEnd('/') ?? "<nil>";
            Assert.All(servers.Zip(expected), pair => Assert.Equal((value, pair.Second), (value, ProxyOf(pair.First))));
        }
    }

    private static X509Certificate2[] Load(byte[][] all) => [.. all.Select(X509CertificateLoader.LoadCertificate)];

    private static async Task<string[]> RunAsync(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = true;
        using Process process = Process.Start(start)!;
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private async Task<string> BuildAsync()
    {
        Needs.Program("go");
        string program = Path.Combine(_folder.FullName, "verdicts");
        await RunAsync(new("go", ["build", "-o", program, Path.Combine(AppContext.BaseDirectory, "Outside", "verdicts.go")])
        {
            Environment = { ["GOCACHE"] = Path.Combine(Path.GetTempPath(), "hive-go-cache"), ["GO111MODULE"] = "off" },
        });
        return program;
    }

    private sealed record Verdict(string[] Changes, byte[][] Sent, byte[][] Anchors, string Host, string Error);
}
