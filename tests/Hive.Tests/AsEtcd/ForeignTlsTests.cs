using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Hive.Hosting.AsEtcd;
using Hive.Platform.Certificates;
using Xunit;

namespace Hive.Tests.AsEtcd;

/// <summary>Members with a user's certificates trust each other by etcd's rules.</summary>
public sealed class ForeignTlsTests : IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly OwnAuthority _authority;

    public ForeignTlsTests() => _authority = new OwnAuthority(_scratch["pki"]);

    [Theory]
    [InlineData("127.0.0.1", "", null)]
    [InlineData("127.0.0.9", "", "does not name 127.0.0.1, from where it called")]
    [InlineData("127.0.0.9", "--experimental-peer-skip-client-san-verification", null)]
    [InlineData("127.0.0.1", "--peer-cert-allowed-cn=other,caller", null)]
    [InlineData("127.0.0.1", "--peer-cert-allowed-cn=other", "has no allowed name")]
    [InlineData("127.0.0.1", "--peer-cert-allowed-hostname=127.0.0.1", null)]
    [InlineData("127.0.0.1", "--peer-cert-allowed-hostname=other.example", "names no allowed host")]
    public async Task Caller_must_match_the_flags(string address, string flag, string? problem)
    {
        (string? ofServer, _) = await ShakeAsync(Peer(_authority.Issue("server"), flag), Peer(_authority.Issue("caller", address)));

        Assert.True(problem is null ? ofServer is null : ofServer?.Contains(problem, StringComparison.Ordinal) == true, ofServer);
    }

    [Fact]
    public async Task Certificate_of_another_authority_or_for_another_host_is_refused()
    {
        using var other = new OwnAuthority(_scratch["other"]);
        ForeignTls known = Peer(_authority.Issue("known")), stranger = Peer(other.Issue("stranger"));

        Assert.Contains("is not trusted", (await ShakeAsync(known, stranger)).Server, StringComparison.Ordinal);
        Assert.Contains("is not trusted", (await ShakeAsync(stranger, known)).Caller, StringComparison.Ordinal);
        Assert.Contains("does not name the host", (await ShakeAsync(Peer(_authority.Issue("far", "127.0.0.9")), known)).Caller,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Versions_and_cipher_suites_are_restricted()
    {
        const string Old = "--tls-max-version=TLS1.2", Suite = "--cipher-suites=TLS_ECDHE_ECDSA_WITH_";
        (string, string) own = _authority.Issue("own");

        Assert.NotNull((await ShakeAsync(Peer(own, "--tls-min-version=TLS1.3"), Peer(own, Old))).Server);
        Assert.NotNull((await ShakeAsync(Peer(own, Suite + "AES_128_GCM_SHA256"), Peer(own, Old, Suite + "CHACHA20_POLY1305"))).Server);
        Assert.Equal((null, null),
            await ShakeAsync(Peer(own, Suite + "CHACHA20_POLY1305"), Peer(own, Old, Suite + "CHACHA20_POLY1305_SHA256")));
    }

    [Fact]
    public async Task Members_with_certificates_of_their_own_making_accept_each_other()
    {
        ForeignTls Auto(string data) => new EtcdTls(EtcdFlags.Read(["--peer-auto-tls"], new Dictionary<string, string>()), _scratch[data],
            Assert.Fail).ForPeers(new EtcdUrl(true, "127.0.0.1", 1))!;

        Assert.Equal((null, null), await ShakeAsync(Auto("one"), Auto("two")));
        Assert.Equal(Auto("one").Own.Current.TargetCertificate.Thumbprint, Auto("one").Own.Current.TargetCertificate.Thumbprint);
    }

    [Fact]
    public void Renewed_files_are_used_and_damaged_ones_are_reported()
    {
        (string certificate, string key) = _authority.Issue("own");
        File.SetLastWriteTimeUtc(certificate, DateTime.UnixEpoch);
        var warnings = new List<string>();
        var files = new CertificateFiles(certificate, key, warnings.Add);
        string first = files.Current.TargetCertificate.Thumbprint;

        _authority.Issue("own");
        string renewed = files.Current.TargetCertificate.Thumbprint;
        File.Delete(key);

        Assert.NotEqual(first, renewed);
        Assert.Equal(renewed, files.Current.TargetCertificate.Thumbprint);
        Assert.Contains("earlier certificate stays", Assert.Single(warnings), StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _authority.Dispose();
        _scratch.Dispose();
    }

    private ForeignTls Peer((string Certificate, string Key) own, params string[] more)
    {
        string[] words = ["--peer-cert-file", own.Certificate, "--peer-key-file", own.Key, "--peer-trusted-ca-file", _authority.Certificate,
            .. more.Where(word => word.Length > 0)];
        return new EtcdTls(EtcdFlags.Read(words, new Dictionary<string, string>()), _scratch["data"], Assert.Fail)
            .ForPeers(new EtcdUrl(true, "127.0.0.1", 1))!;
    }

    /// <summary>Why each side has failed. Null for one that has not.</summary>
    private static async Task<(string? Server, string? Caller)> ShakeAsync(ForeignTls server, ForeignTls caller)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var calling = new TcpClient();
        await calling.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using TcpClient accepted = await listener.AcceptTcpClientAsync();
        Task<SslStream>[] sides = [Task.Run(() => server.Accept(accepted.GetStream(), IPAddress.Loopback)),
            caller.CallAsync(calling.GetStream(), "127.0.0.1", CancellationToken.None)];
        // Neither side closes a good connection before the other one is done.
        await ((Task)Task.WhenAll(sides)).WaitAsync(TimeSpan.FromMinutes(1))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.All(sides, side =>
            Assert.True(side.IsCompletedSuccessfully || side.Exception?.InnerException is AuthenticationException or IOException));
        return (sides[0].Exception?.InnerException?.Message, sides[1].Exception?.InnerException?.Message);
    }
}
