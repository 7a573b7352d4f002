using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Drone.Tests.Support;
using Hive.Images;
using Hive.Images.Manifests;
using Hive.Images.Registries;
using Hive.Platform.Outside;
using Hive.TestKit;
using Microsoft.AspNetCore.Http;
using Xunit;
using Xunit.Abstractions;

namespace Hive.Drone.Tests.Images;

/// <summary>
/// containerd and Hive pull one image three times from a registry that misbehaves. Hive must succeed
/// whenever containerd does, with no more of the requests that Docker Hub counts.
/// </summary>
[Collection("containerd")]
public sealed class PullComparisonTests(ContainerdEngine containerd, ITestOutputHelper output) : IDisposable
{
    private const int Pulls = 3;
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private readonly StoreFolder _store = new();

    /// <summary>Each test has its own content, so that containerd has none of it.</summary>
    private readonly byte[] _layer = TestLayers.Of(TestLayers.File($"{Guid.NewGuid()}", new byte[100_000]));
    private int _faults;

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Tag_is_checked_again(bool tellsDigests)
    {
        await using ScriptedRegistry registry = await StartAsync();
        registry.TellsDigests = tellsDigests;

        await CompareAsync(registry, registry.Address);
    }

    [Theory]
    [InlineData("layer", 429, "1")]
    [InlineData("layer", 503, null)]
    [InlineData("manifest", 429, null)]
    public async Task One_request_fails(string part, int status, string? retryAfter)
    {
        await using ScriptedRegistry registry = await StartAsync();
        FailOnce(registry, part == "layer" ? Digest.Of(_layer).Hex : "/manifests/", status, retryAfter);

        await CompareAsync(registry, registry.Address);
    }

    /// <summary>This difference is deliberate: containerd ignores <c>Retry-After</c>.</summary>
    [Fact]
    public async Task Only_Hive_ends_a_pull_that_is_told_to_wait_an_hour()
    {
        await using ScriptedRegistry registry = await StartAsync();
        FailOnce(registry, Digest.Of(_layer).Hex, 429, "3600");
        Assert.Equal("", await PullByContainerdAsync(registry.Address));
        _faults = 0;

        Assert.Contains("rate limit is reached", await PullByHiveAsync(registry.Address));
        Assert.Equal("", await PullByHiveAsync(registry.Address));
    }

    [Fact]
    public async Task Registry_redirects_to_one_with_tokens()
    {
        await using ScriptedRegistry old = await ScriptedRegistry.StartAsync(), moved = await StartAsync();
        old.Intercept = http =>
        {
            http.Response.Redirect(new Uri(moved.Address, http.Request.Path).ToString(), permanent: false, preserveMethod: true);
            return Task.FromResult(true);
        };
        moved.Intercept = async http =>
        {
            if (http.Request.Headers.Authorization == "Bearer moved") return false;
            if (http.Request.Path == "/token") await http.Response.WriteAsync("""{"token":"moved"}""");
            else (http.Response.StatusCode, http.Response.Headers.WWWAuthenticate) = (401, $"Bearer realm=\"{moved.Address}token\"");
            return true;
        };

        await CompareAsync(moved, old.Address);
    }

    [Fact]
    public async Task Only_the_intermediate_authority_is_trusted()
    {
        using X509Certificate2 root = Issue("CN=root", null), middle = Issue("CN=middle", root), leaf = Issue("CN=registry", middle);
        await using ScriptedRegistry registry =
            await StartAsync(new() { ServerCertificateContext = SslStreamCertificateContext.Create(leaf, [middle], offline: true) });
        Assert.Contains("unknown authority", await PullByContainerdAsync(registry.Address));
        Assert.Contains("unknown authority", await PullByHiveAsync(registry.Address));

        await File.WriteAllTextAsync(AuthorityOf(registry.Address), middle.ExportCertificatePem());

        await CompareAsync(registry, registry.Address);
    }

    [Fact]
    public async Task IPv6_address_is_silent()
    {
        const string Name = "both-families.test", Hosts = "/run/both-families";
        bool hasOwnMounts = (await File.ReadAllTextAsync("/proc/1/cmdline")).Contains("isolated\0--inside", StringComparison.Ordinal);
        if (!hasOwnMounts) throw new UnmetNeedException("needs tests/isolated, because it covers /etc/hosts");
        await File.WriteAllTextAsync(Hosts, $"{await File.ReadAllTextAsync("/etc/hosts")}\n::1 {Name}\n127.0.0.1 {Name}\n");
        await Script.RunAsync("/", $"mount --bind {Hosts} /etc/hosts");
        await using ScriptedRegistry registry = await StartAsync();
        // The kernel drops further attempts while a listener's queue is full.
        using Socket silent = new(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp), queued = Dialing.CreateSocket();
        silent.Bind(new IPEndPoint(IPAddress.IPv6Loopback, registry.Address.Port));
        silent.Listen(0);
        await queued.ConnectAsync(silent.LocalEndPoint!);
        Assert.Equal([IPAddress.IPv6Loopback, IPAddress.Loopback], await System.Net.Dns.GetHostAddressesAsync(Name));

        await CompareAsync(registry, new UriBuilder(registry.Address) { Host = Name }.Uri);
    }

    private void FailOnce(ScriptedRegistry registry, string path, int status, string? retryAfter) =>
        registry.Intercept = http =>
        {
            bool fails = http.Request.Path.Value!.Contains(path, StringComparison.Ordinal) && Interlocked.Increment(ref _faults) == 1;
            if (fails) (http.Response.StatusCode, http.Response.Headers.RetryAfter) = (status, retryAfter);
            return Task.FromResult(fails);
        };

    private async Task CompareAsync(ScriptedRegistry counter, Uri address)
    {
        (string[] theirs, int theirCount) = await CountAsync(counter, () => PullByContainerdAsync(address));
        (string[] ours, int ourCount) = await CountAsync(counter, () => PullByHiveAsync(address));

        output.WriteLine($"GETs of manifests: containerd {theirCount}, Hive {ourCount}. {string.Concat(theirs)}");
        Assert.Equal("", theirs[^1]);
        Assert.All(ours.Where((_, pull) => theirs[pull].Length == 0), problem => Assert.Equal("", problem));
        Assert.InRange(ourCount, 1, theirCount);
    }

    private async Task<(string[] Problems, int Counted)> CountAsync(ScriptedRegistry counter, Func<Task<string>> pull)
    {
        _faults = 0;
        counter.Served.Clear();
        string[] problems = new string[Pulls];
        for (int i = 0; i < Pulls; i++) problems[i] = await pull();
        return (problems, counter.Counted);
    }

    /// <summary>Returns the error, or an empty text.</summary>
    private async Task<string> PullByContainerdAsync(Uri address)
    {
        string authority = AuthorityOf(address);
        await File.WriteAllTextAsync(Path.Combine(Path.GetDirectoryName(authority)!, "hosts.toml"), $"""
            server = "{address}"
            {(File.Exists(authority) ? $"ca = \"{authority}\"" : "")}
            [host]
            """);
        return await Script.RunAsync(_store.Folder, $"NO_PROXY='*' ctr -a {containerd.Socket} --connect-timeout 120s -n compared "
            + $"content fetch --hosts-dir . {address.Authority}/shop:all >said 2>&1 || tail -n 1 said");
    }

    private async Task<string> PullByHiveAsync(Uri address)
    {
        var access = new RegistryAccess { Mirrors = [address], AuthorityFolder = _store.Folder, Proxy = new ProxyRules("", "", null) };
        var image = new RemoteImage(address.Authority, "shop", "all");
        return (await Record.ExceptionAsync(() => new ImagePuller(_store.Store).PullAsync(image, access, default)))?.Message ?? "";
    }

    private string AuthorityOf(Uri address) =>
        Path.Combine(Directory.CreateDirectory(Path.Combine(_store.Folder, address.Authority)).FullName, "ca.crt");

    /// <summary>The tag <c>all</c> names an index, as most tags of Docker Hub do.</summary>
    private async Task<ScriptedRegistry> StartAsync(SslServerAuthenticationOptions? tls = null)
    {
        ScriptedRegistry registry = await ScriptedRegistry.StartAsync(tls: tls);
        byte[][] layers = [ScriptedRegistry.Layers[0], _layer];
        byte[] index = Encoding.UTF8.GetBytes($$"""
            {"schemaVersion":2,"manifests":[{"mediaType":"application/vnd.oci.image.manifest.v1+json",
              {{registry.Publish("one", TestLayers.Config([], layers), layers)}},
              "platform":{"os":"linux","architecture":"{{ImagePlatform.OfThisMachine.Architecture}}"} }]}
            """);
        registry.Content["all"] = registry.Content[$"{Digest.Of(index)}"] = index;
        registry.TellsDigests = true;
        return registry;
    }

    private static X509Certificate2 Issue(string subject, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return issuer is null
            ? request.CreateSelfSigned(Now.AddDays(-1), Now.AddDays(1))
            : request.Create(issuer, Now.AddDays(-1), Now.AddDays(1), [1]).CopyWithPrivateKey(key);
    }
}
