using System.CommandLine;
using System.Net;
using System.Net.NetworkInformation;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Local;

/// <summary>
/// Chooses the queen or drone for this machine if the user specifies none. So <c>hive larve</c> and
/// <c>hive larve --queen</c> in two terminals start a cluster.
/// </summary>
internal static class LocalEntry
{
    /// <summary>
    /// The cluster file. If none exists and none was specified, one queen and one drone on this
    /// machine.
    /// </summary>
    public static ClusterFile Load(ParseResult parsed) => ClusterOption.HasFile(parsed)
        ? ClusterOption.Load(parsed.GetValue(ClusterOption.File) ?? "cluster.json")
        : Single(".hive/cluster");

    /// <summary>
    /// Like <see cref="Load"/>, but passes over the unchanged cluster file of a clone, because one
    /// queen cannot found its cluster. Once that cluster has data, the file counts.
    /// </summary>
    public static ClusterFile LoadForLarve(ParseResult parsed)
    {
        const string Own = ".hive/larve";
        bool isOfClone = parsed.GetResult(ClusterOption.File) is not { Implicit: false } && File.Exists("Hive.sln")
            && File.Exists("cluster.json") && SystemFile.ReadText("cluster.json") == BuiltInFiles.ClusterText;
        if (!isOfClone) return Load(parsed);
        if (Directory.Exists(Own) || !Directory.Exists(BuiltInFiles.Cluster.DataFolder)) return Single(Own);
        Console.Error.WriteLine("hive: continuing the cluster of cluster.json, which needs two of its three queens. "
            + "For a cluster of one queen, run `mkdir .hive/larve` first");
        return Load(parsed);
    }

    private static ClusterFile Single(string folder) =>
        ClusterFile.Single("hive", folder, apiPort: 6443, etcdPort: 2379, plainPort: 0, dronePort: 10250, "auto");

    /// <summary>The first entry whose addresses belong to this machine and are free.</summary>
    /// <exception cref="UsageException">There is none.</exception>
    public static string Choose(string kind, IEnumerable<(string Name, string[] Addresses)> entries) =>
        entries.Where(entry => entry.Addresses.All(address => ListenAddresses.Try(IPEndPoint.Parse(address)) is null))
            .Select(entry => entry.Name).FirstOrDefault()
        ?? throw new UsageException(
            $"every {kind} in the cluster file is already running or belongs to another machine; select one with --name");

    /// <summary>True if the address belongs to a network interface of this machine.</summary>
    public static bool IsOfThisMachine(IPAddress address) => IPAddress.IsLoopback(address) || Addresses().Contains(address);

    public static IEnumerable<IPAddress> Addresses() =>
        NetworkInterface.GetAllNetworkInterfaces().SelectMany(card => card.GetIPProperties().UnicastAddresses).Select(own => own.Address);

    /// <param name="endpoint">A member's address, as ADDRESS:PORT.</param>
    public static bool IsOfThisMachine(string endpoint) => IsOfThisMachine(IPEndPoint.Parse(endpoint).Address);

    /// <summary>
    /// Creates the certificates if the whole cluster is on this machine. Otherwise they must come
    /// from the machine with the authority's key.
    /// </summary>
    public static async Task EnsureCertificateAsync(ClusterFile cluster, string name, CancellationToken cancellation)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        if (!cluster.IsOnLoopback) return;
        if (folder.Has(name))
        {
            // The process that made this certificate may still be writing the other files.
            await DirectoryLock.WaitUntilFreeAsync(folder.Path, cancellation);
            return;
        }
        WritableFolder.Ensure(cluster.DataFolder, WritableFolder.InClusterFile);
        PrivateFiles.CreateFolder(folder.Path);
        // Queen and drone may start at the same moment, and both need the same authority.
        using DirectoryLock held = await DirectoryLock.TakeAsync(folder.Path, cancellation);
        ClusterCertificates.Ensure(cluster, TimeProvider.System.GetUtcNow());
        ClusterCertificates.WriteClients(cluster, folder);
    }
}
