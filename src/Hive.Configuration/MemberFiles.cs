using System.Security.Cryptography.X509Certificates;
using Hive.Client.Connections;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Configuration;

/// <summary>
/// Files that must follow changes of the membership: the cluster file, certificates and client
/// profiles.
/// </summary>
internal sealed class MemberFiles
{
    private ClusterFile _cluster;

    private MemberFiles(string file, ClusterFile cluster) => (File, _cluster) = (InstalledClusterFile.OfThisMachine.Follow(file), cluster);

    /// <summary>Path of the cluster file.</summary>
    public string File { get; }

    public IReadOnlyList<QueenEntry> Queens => _cluster.Queens;

    public string Certificates => ClusterCertificates.FolderOf(_cluster).Path;

    /// <summary>
    /// Finds the cluster file: the specified one; the one in the current folder, if it belongs to
    /// the profile; or the one beside the profile. For the profile of an installation, that is the file
    /// of its services. Null if there is none.
    /// </summary>
    /// <exception cref="UsageException">It cannot be read.</exception>
    public static MemberFiles? Find(string? named, string profileFile, Action<string> warn, InstalledClusterFile? installed = null)
    {
        if (named is not null) return new MemberFiles(Path.GetFullPath(named), ClusterFileReader.Load(named, warn));
        string home = Path.GetDirectoryName(Path.GetFullPath(profileFile)) ?? "/";
        string here = Path.GetFullPath("cluster.json"), beside = (installed ?? InstalledClusterFile.OfThisMachine).OfFolder(home);
        bool isOwnChoice = beside == Path.Combine(home, "cluster.json") && here != beside && System.IO.File.Exists(here);
        if (isOwnChoice && ClusterFileReader.Load(here, warn) is { } source && source.DataFolder == home)
        {
            return new MemberFiles(here, source);
        }
        return System.IO.File.Exists(beside) ? new MemberFiles(beside, ClusterFileReader.Load(beside, warn)) : null;
    }

    /// <summary>Checks whether the queen can be added to the file and get a certificate.</summary>
    /// <exception cref="UsageException">It cannot. The message says what to correct.</exception>
    public void CheckAdd(QueenEntry queen)
    {
        _cluster.With([.. _cluster.Queens.Where(q => q.Name != queen.Name), queen]);
        CertificateFolder certificates = ClusterCertificates.FolderOf(_cluster);
        if (!certificates.HasAuthority)
        {
            throw new UsageException(
                $"the key of the cluster's authority is not in {certificates.Path}: run this command on the machine where the certificates were created, or copy ca.key there");
        }
    }

    /// <summary>
    /// Takes the id of the running cluster for the next write of the file. Returns true if the file had
    /// another one, because a restore on another machine has changed it.
    /// </summary>
    /// <param name="profile">The profile by which the running cluster was reached.</param>
    /// <exception cref="UsageException">The file belongs to another cluster.</exception>
    public bool Adopt(ClusterId running, ClientProfile profile)
    {
        if (running == _cluster.Id) return false;

        // A restore keeps the authority. With a foreign id, the file's own queens would refuse their data at their next start.
        if (!SharesAuthorityWith(profile))
        {
            throw new UsageException($"{File} belongs to another cluster than the client profile, so no member was added. "
                + "Choose the file of this cluster with --cluster FILE");
        }
        _cluster = _cluster with { RestoredAs = AdoptedIdentity.Of(running) };
        return true;
    }

    /// <summary>
    /// Adds the queen to the file, creates its certificate, and updates the client profile.
    /// </summary>
    public void Add(QueenEntry queen) => Write([.. _cluster.Queens.Where(q => q.Name != queen.Name), queen]);

    /// <summary>Removes a former member, if the file contains it.</summary>
    public void Remove(MemberId member)
    {
        QueenEntry[] remaining = [.. _cluster.Queens.Where(q => q.Id != member)];
        if (remaining.Length is > 0 && remaining.Length < _cluster.Queens.Count) Write(remaining);
    }

    /// <summary>
    /// After a recovery: removes the other queens from the file, because they must not be started
    /// with their old state.
    /// </summary>
    public static void KeepOnly(string file, ClusterFile cluster, QueenEntry queen) => new MemberFiles(file, cluster).Write([queen]);

    /// <summary>Replaces the content of the file.</summary>
    public static void Replace(string file, ClusterFile cluster) => new MemberFiles(file, cluster).Write(cluster.Queens);

    private bool SharesAuthorityWith(ClientProfile profile)
    {
        var trusted = new X509Certificate2Collection();
        trusted.ImportFromPem(profile.ReadAuthority());
        using X509Certificate2 own = ClusterCertificates.FolderOf(_cluster).LoadAuthority();
        return trusted.Any(authority => AuthorityRenewal.AreOfOneAuthority(authority, own));
    }

    private void Write(IEnumerable<QueenEntry> queens)
    {
        _cluster = _cluster.With(queens);
        CertificateFolder certificates = ClusterCertificates.Ensure(_cluster, TimeProvider.System.GetUtcNow());
        WholeFiles.Write(File, _cluster.ToJson() + "\n", WholeFiles.Public);
        ClusterCertificates.WriteClients(_cluster, certificates);
    }
}
