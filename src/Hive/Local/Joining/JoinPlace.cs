using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform.Certificates;

namespace Hive.Local.Joining;

/// <summary>The place where a machine stores data about its cluster.</summary>
/// <param name="Name">Name of the new node or queen.</param>
internal sealed record JoinPlace(string Folder, string Name)
{
    public string ClusterFile => Path.Combine(Folder, "cluster.json");

    /// <summary>True if the machine has joined. The cluster file is written last.</summary>
    public bool HasJoined => File.Exists(ClusterFile);

    /// <summary>
    /// Checks that no other cluster has its certificates here. Joining would replace them, and with them the only copy of the keys
    /// of a cluster of one machine.
    /// </summary>
    /// <exception cref="UsageException">Another cluster has.</exception>
    public void CheckIsFree(X509Certificate2 authority)
    {
        var present = new CertificateFolder(Path.Combine(Folder, "pki"));
        if (!File.Exists(present.AuthorityFile) || (!present.HasAuthority && present.AuthorityProblem() is not null)) return;
        ClusterCertificates.CheckAuthority(present);
        using X509Certificate2 other = present.LoadAuthority();
        if (AuthorityRenewal.AreOfOneAuthority(other, authority)) return;
        throw new UsageException(
            $"{Folder} belongs to another cluster, whose keys would be lost: "
            + "remove that cluster from this machine with `hive uninstall --purge`, or choose another folder with --data");
    }

    /// <summary>The file that counts after the join. That of an installation lies elsewhere, and people edit that one.</summary>
    public string CurrentFile()
    {
        if (Folder != InstalledPaths.StateFolder || !File.Exists(InstalledPaths.ClusterFile)) return ClusterFile;
        static IEnumerable<string> DronesIn(string file) => ClusterOption.Load(file, isFounded: true).Drones.Select(drone => drone.Name);
        return DronesIn(InstalledPaths.ClusterFile).SequenceEqual(DronesIn(ClusterFile)) ? InstalledPaths.ClusterFile : ClusterFile;
    }

    /// <summary>Checks that a line for a machine that has joined names its cluster and its members.</summary>
    /// <param name="authority">The hash of the line. Null if it has none, and the same for the names.</param>
    /// <exception cref="UsageException">The line asks for something else, which would not happen.</exception>
    public void CheckIsSame(string? authority, string? queen, string? drone)
    {
        var present = new CertificateFolder(Path.Combine(Folder, "pki"));
        if (authority is not null && present.AuthorityProblem() is null)
        {
            using X509Certificate2 own = present.LoadAuthority();
            if (AuthorityHash.Of(own) != authority) throw NotHere("a member of the cluster with this authority");
        }
        ClusterFile joined = ClusterOption.Load(ClusterFile, isFounded: true);
        if (queen is not null && joined.Queens.All(one => one.Name != queen)) throw NotHere($"a queen called {queen}");
        if (drone is not null && joined.Drones.All(one => one.Name != drone)) throw NotHere($"a drone called {drone}");
        if (queen is null && joined.Drones is not [_]) throw NotHere("a drone");
    }

    /// <summary>Checks that the installation of a new member would not drop the installed drone from the cluster file.</summary>
    /// <exception cref="UsageException">It would.</exception>
    public static void CheckKeepsDrone(string? drone)
    {
        if (!File.Exists(InstalledPaths.ClusterFile)) return;
        ClusterFile installed = ClusterOption.Load(InstalledPaths.ClusterFile, isFounded: true);
        DroneEntry? other = installed.Drones.FirstOrDefault(one =>
            one.Name != drone && LocalEntry.IsOfThisMachine(one.Listen) && ClusterCertificates.FolderOf(installed).Has(one.Name));
        if (other is null) return;
        throw new UsageException($"this machine already has the drone {other.Name}, which the installation would drop. "
            + $"Run the line on another machine, or first remove that drone from {InstalledPaths.ClusterFile}");
    }

    private UsageException NotHere(string wanted) =>
        new($"{Folder} already contains another member, and not {wanted}; to join again, choose another folder with --data");
}
