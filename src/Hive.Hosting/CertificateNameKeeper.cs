using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Api.Storage;
using Hive.Configuration;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>Keeps the names in a running queen's certificate in step with the cluster's settings and the API's Service.</summary>
internal sealed class CertificateNameKeeper(IQueen queen, ClusterFile cluster, string self, OwnCertificate own, ILogger log)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly byte[] ServiceKey = KeySpace.Bytes(ObjectStorage.KeyOf(KindOf<Service>.Definition, "default", "kubernetes"));

    private readonly CertificateFolder _folder = ClusterCertificates.FolderOf(cluster);
    private (string[] Names, X509Certificate2 Certificate)? _settled;
    private string? _lastProblem;

    /// <summary>A name that the certificate cannot get counts as a failure of the loop.</summary>
    public BackgroundLoop Loop => BackgroundLoop.Every("certificate-names", LookEvery, async run =>
    {
        await LookAsync(run.Cancellation);
        if (_lastProblem is { } problem) run.Fail(problem);
    });

    private async Task LookAsync(CancellationToken cancellation)
    {
        string[] names = Wanted();
        X509Certificate2 served = own.Current;
        if (_settled is var (known, certificate) && ReferenceEquals(certificate, served) && names.SequenceEqual(known))
        {
            _lastProblem = null;
            return;
        }
        try
        {
            bool isUnused = names.Length == 0 && _settled is not { Names.Length: > 0 }
                && ClusterCertificates.NamesOfSettings(_folder) is [];
            if (isUnused) (_settled, _lastProblem) = ((names, served), null);
            // A store that is catching up has earlier settings, which would take names away.
            else if ((await queen.ReadAsync(cancellation)).Code == QueenCode.Ok) await ServeAsync(cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            Warn($"its certificate cannot get the names of the settings ({failure.Message})", $"check the files in {_folder.Path}");
        }
    }

    private async Task ServeAsync(CancellationToken cancellation)
    {
        string[] names = Wanted();
        if (_folder.HasAuthority)
        {
            using DirectoryLock held = await DirectoryLock.TakeAsync(_folder.Path, cancellation);
            ClusterCertificates.Rename(cluster, names, TimeProvider.System.GetUtcNow());
        }
        X509Certificate2 stored = _folder.Load(self);
        if (new CertificateSubject(self, "", names).HostsMissingIn(stored) is { Count: > 0 } missing)
        {
            stored.Dispose();
            Warn($"its certificate does not name {string.Join(", ", missing)}",
                $"copy ca.key to {_folder.Path}, or copy {self}.crt and {self}.key from a queen that has ca.key; no restart is necessary");
            return;
        }
        string listed = names.Length == 0 ? "none" : string.Join(", ", names);
        if (!stored.RawDataMemory.Span.SequenceEqual(own.Current.RawDataMemory.Span)) log.CertificateRenamed(self, listed);
        own.Replace(stored);
        (_settled, _lastProblem) = ((names, own.Current), null);
    }

    private string[] Wanted()
    {
        StoreSnapshot state = queen.Store.Snapshot();
        ClusterSettings settings = StoredSettings.Read(state);
        IEnumerable<string> domains = ClusterDomains.Of(settings).Where(domain => domain != ClusterDomains.Usual);
        IEnumerable<string> names = settings.Get(SettingTable.CertificateNames).Union(domains.Select(ClusterCertificates.ApiNameIn));
        return FindFormerServiceAddress(state) is { } former ? [.. names.Union([$"{former}"])] : [.. names];
    }

    /// <summary>Finds the address at which pods call the API. Returns null if it is that of the present <c>serviceRange</c>.</summary>
    private IPAddress? FindFormerServiceAddress(StoreSnapshot state)
    {
        if (state.Get(ServiceKey) is not { } pair) return null;

        var service = KindOf<Service>.Definition.ReadStored(pair.Value).Value as Service;
        IPAddress? stored = AddressText.Address(service?.Spec.ClusterIP ?? "");
        IPAddress ofRange = ServiceRange.Kubernetes(cluster.ServiceRanges.Primary);
        return ofRange.Equals(stored) ? null : stored;
    }

    private void Warn(string problem, string remedy)
    {
        string report = $"{problem}; {remedy}";
        if (report != _lastProblem) log.CertificateOutdated(self, problem, remedy);
        _lastProblem = report;
    }
}
