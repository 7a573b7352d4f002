using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Hosting;

/// <summary>The disk and the certificate of a queen or drone.</summary>
/// <param name="folders">Each may be a disk of its own. The one with the least room counts.</param>
/// <param name="certificate">Null for a drone, which has the kubelet's metric.</param>
internal sealed class MemberFigures(string[] folders, OwnCertificate? certificate = null) : IMetricsSource
{
    public MemberReport AddTo(MemberReport report)
    {
        IEnumerable<DiskSpace> disks = folders.Select(DiskCalls.SpaceAt).OfType<DiskSpace>();
        report = report with { Disk = disks.Select(disk => new DiskReport(disk.Bytes, disk.AvailableBytes)).MinBy(disk => disk.Available) };
        if (certificate is null) return report;
        TimeSpan left = certificate.Current.NotAfter - TimeProvider.System.GetUtcNow();
        return report with { CertificateSeconds = (long)left.TotalSeconds };
    }

    public void Write(MetricsText text)
    {
        MemberReport report = AddTo(MemberReport.Empty);
        if (report.Disk is { } disk)
        {
            text.Gauge("hive_disk_capacity_bytes", "Size of the disk with this member's data.", disk.Capacity);
            text.Gauge("hive_disk_available_bytes", "Free space on the disk with this member's data.", disk.Available);
        }
        if (report.CertificateSeconds is not { } seconds) return;
        text.Gauge("hive_certificate_ttl_seconds", "Time until this queen's certificate expires.", seconds);
    }
}
