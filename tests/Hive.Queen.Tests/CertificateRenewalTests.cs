using System.Security.Cryptography.X509Certificates;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>Certificates over more than their life, with a clock that the test moves.</summary>
public sealed class CertificateRenewalTests : IDisposable
{
    private readonly CertificateAuthority _authority;
    private readonly List<string> _warnings = [];
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public CertificateRenewalTests() => _authority = CertificateAuthority.Create("test", Now);

    private DateTimeOffset Now { get => _clock.GetUtcNow(); set => _clock.AdjustTime(value); }

    public void Dispose() => _authority.Dispose();

    private X509Certificate2 Issue() => _authority.Issue(new CertificateSubject("hive:queen:q1", "hive:queens", []),
        CertificateUse.Server, Now).ToCertificate();

    private CertificateRenewal Renewal(OwnCertificate own, Store store) => new(own, store, _clock, _warnings.Add);

    [Fact]
    public async Task Certificate_is_renewed_when_a_third_of_its_life_is_left()
    {
        var own = new OwnCertificate(Issue());
        var store = new Store { Present = own.Current };
        store.Renewal = () => (store.Present = Issue(), (string?)null).Item2;
        CertificateRenewal renewal = Renewal(own, store);
        for (int day = 0; day < 3 * 365; day++)
        {
            await renewal.StepAsync(CancellationToken.None);
            Assert.True(own.Current.NotAfter - Now > TimeSpan.FromDays(100), $"day {day}: the certificate ends at {own.Current.NotAfter}");
            Now += TimeSpan.FromDays(1);
        }
        Assert.InRange(store.Renewals, 3, 6);
        Assert.Empty(_warnings);
    }

    [Fact]
    public async Task Manually_replaced_certificate_is_used_without_a_restart()
    {
        var own = new OwnCertificate(Issue());
        var store = new Store { Present = own.Current };
        CertificateRenewal renewal = Renewal(own, store);
        Now += TimeSpan.FromDays(60);
        store.Present = Issue();
        await renewal.StepAsync(CancellationToken.None);
        Assert.Equal(store.Present.Thumbprint, own.Current.Thumbprint);
        Assert.Equal(0, store.Renewals);
    }

    [Fact]
    public async Task Failed_renewal_warns_once_a_day_and_is_repeated()
    {
        var own = new OwnCertificate(Issue());
        var store = new Store { Present = own.Current, Renewal = () => "no queen answers" };
        CertificateRenewal renewal = Renewal(own, store);
        Now = own.Current.NotAfter.ToUniversalTime() - TimeSpan.FromDays(100);
        for (int hour = 0; hour < 48; hour++, Now += TimeSpan.FromHours(1)) await renewal.StepAsync(CancellationToken.None);
        Assert.InRange(_warnings.Count, 2, 3);
        Assert.Contains("in 100 days, and cannot be renewed: no queen answers", _warnings[0], StringComparison.Ordinal);
        store.Renewal = () => (store.Present = Issue(), (string?)null).Item2;
        await renewal.StepAsync(CancellationToken.None);
        Assert.True(own.Current.NotAfter > Now.AddDays(300));
    }

    [Fact]
    public async Task Certificate_from_a_clock_that_was_ahead_is_replaced()
    {
        Now += TimeSpan.FromDays(300);
        var own = new OwnCertificate(Issue());
        var store = new Store { Present = own.Current };
        store.Renewal = () => (store.Present = Issue(), (string?)null).Item2;
        Now -= TimeSpan.FromDays(299);

        await Renewal(own, store).StepAsync(CancellationToken.None);

        Assert.True(own.Current.NotBefore < Now);
    }

    [Fact]
    public async Task Certificate_is_checked_at_once_when_the_clock_is_corrected()
    {
        var clock = new SettableClock { Now = Now.AddDays(300) };
        Now = clock.Now;
        var own = new OwnCertificate(Issue());
        var store = new Store { Present = own.Current };
        store.Renewal = () => (store.Present = Issue(), (string?)null).Item2;
        using var stop = new CancellationTokenSource();
        Task loop = new CertificateRenewal(own, store, clock, _warnings.Add).RunAsync(LoopRun.Unsupervised(clock, stop.Token));

        Now -= TimeSpan.FromDays(299);
        clock.Now = Now;

        await Poll.UntilAsync(() => own.Current.NotBefore < Now, () => "a valid certificate");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
    }

    [Theory]
    [InlineData(-10, true)]
    [InlineData(-1000, false)]
    public void Folder_replaces_a_certificate_from_the_future_unless_its_own_clock_is_impossible(int days, bool isReplaced)
    {
        DirectoryInfo path = Directory.CreateTempSubdirectory("hive-pki-");
        var folder = new CertificateFolder(path.FullName);
        var subject = new CertificateSubject("q1", "", []);
        folder.Ensure(_authority, "q1", subject, CertificateUse.Server, Now.AddDays(300));

        Assert.Equal(isReplaced, folder.Ensure(_authority, "q1", subject, CertificateUse.Server, Now.AddDays(300 + days)));
        path.Delete(recursive: true);
    }

    [Fact]
    public void Certificates_issued_together_end_on_different_days()
    {
        int days = Enumerable.Range(0, 20).Select(_ => Issue().NotAfter.Date).Distinct().Count();
        Assert.InRange(days, 5, 20);
    }

    [Fact]
    public void Renewal_interrupted_by_a_crash_is_completed()
    {
        string path = Directory.CreateTempSubdirectory("hive-pki-").FullName;
        try
        {
            var folder = new CertificateFolder(path);
            folder.Put("q1", _authority.Issue(new CertificateSubject("old", "", []), CertificateUse.Server, Now));
            IssuedCertificate next = _authority.Issue(new CertificateSubject("new", "", []), CertificateUse.Server, Now);
            // The new key is in place, but the new certificate is not yet.
            File.WriteAllText(folder.KeyFile("q1"), next.PrivateKeyPem);
            File.WriteAllText(folder.CertificateFile("q1") + ".new", next.CertificatePem);
            using X509Certificate2 loaded = folder.Load("q1");
            Assert.Equal("CN=new", loaded.Subject);
        }
        finally
        {
            Directory.Delete(path, recursive: true);
        }
    }

    /// <summary>The monotonic time of a <see cref="FakeTimeProvider"/> would jump with its wall clock.</summary>
    private sealed class SettableClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; }

        public override DateTimeOffset GetUtcNow() => Now;
    }

    private sealed class Store : ICertificateStore
    {
        public required X509Certificate2 Present { get; set; }

        public Func<string?> Renewal { get; set; } = () => "not expected";

        public int Renewals { get; private set; }

        public X509Certificate2? Read() => Present;

        public Task<string?> RenewAsync(CancellationToken cancellation)
        {
            Renewals++;
            return Task.FromResult(Renewal());
        }
    }
}
