using System.Security.Cryptography.X509Certificates;
using Hive.Client.Kubernetes;
using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Hosting;

/// <summary>
/// A drone's certificate on disk. The API server renews it, authenticated by the current
/// certificate.
/// </summary>
internal sealed class DroneCertificate(CertificateFolder folder, string node, KubernetesClient client) : ICertificateStore
{
    public X509Certificate2? Read() => QueenCertificate.TryLoad(folder, node);

    public async Task<string?> RenewAsync(CancellationToken cancellation)
    {
        try
        {
            (IssuedCertificate next, string authority) = await NodeCertificates.RenewAsync(client, node, cancellation);
            using DirectoryLock held = await DirectoryLock.TakeAsync(folder.Path, cancellation);
            folder.Put(node, next);
            folder.TakeRenewedAuthority(authority);
            return null;
        }
        catch (Exception failure) when (failure is DroneStartException or IOException or UnauthorizedAccessException)
        {
            using X509Certificate2? present = Read();
            bool hasEnded = present is not null && present.NotAfter < TimeProvider.System.GetUtcNow();
            return hasEnded ? $"{failure.Message}. If this machine's clock is right, {MemberCertificate.RemedyOfDrone(node)}" : failure.Message;
        }
    }
}
