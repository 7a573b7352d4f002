using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;
using Hive.Transfer;

namespace Hive.Backups.Restores;

/// <summary>Writes the cluster file and the keys of a restored cluster. It replaces no file.</summary>
internal static class RestoredFiles
{
    private const string AuditPolicyName = "audit-policy.yaml";

    /// <summary>The file for one installed machine, with the options of the old cluster.</summary>
    public static void WriteClusterFile(string file, ClusterFile machine, BackupManifest manifest, IReporter reporter)
    {
        JsonObject content = manifest.Cluster.DeepClone().AsObject();
        JsonNode own = DeepJson.Parse(machine.ToJson())!;
        foreach (string key in new[] { "data", "queens", "drones" }) content[key] = own[key]!.DeepClone();
        foreach (string key in new[] { "apiAddress", "loadBalancerRange" })
        {
            if (!content.Remove(key, out JsonNode? old)) continue;
            reporter.Warn($"\"{key}\" was {old} in the old network, and is left out of {file}");
        }
        WholeFiles.CreateFolder(Path.GetDirectoryName(file)!);
        if (manifest.AuditPolicy is { } policy)
        {
            string beside = Path.Combine(InstalledPaths.ClusterFolder, AuditPolicyName);
            if (!File.Exists(beside)) WholeFiles.Write(beside, policy, WholeFiles.Public);
            content["auditPolicy"] = AuditPolicyName;
        }
        WholeFiles.Write(file, ReadableJson.Write(content) + "\n", WholeFiles.Public);
    }

    /// <exception cref="UsageException">The folder has the keys of another cluster.</exception>
    public static void CheckKeys(ClusterFile cluster, BackupManifest manifest)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        if (ClusterCertificates.IsUnused(folder)) return;
        string saved = manifest.Keys.GetValueOrDefault("ca.crt") ?? "";
        string present = File.Exists(folder.AuthorityFile) ? SystemFile.ReadText(folder.AuthorityFile) : "";
        if (AuthorityRenewal.AreOfOneAuthority(present, saved)) return;
        throw new UsageException($"{folder.Path} has the keys of another cluster; move that folder away, or remove the cluster with "
            + "`hive uninstall --purge`. Nothing was changed");
    }

    /// <exception cref="UsageException">The addresses of the saved Services and nodes would lie outside the ranges.</exception>
    public static void CheckRanges(string file, ClusterFile cluster, BackupManifest manifest)
    {
        foreach ((string key, string range) in new[] { ("serviceRange", cluster.ServiceRange), ("podRange", cluster.PodRange) })
        {
            if ($"{manifest.Cluster[key]}" is var saved && saved == range) continue;
            throw new UsageException($"{file} needs \"{key}\": \"{saved}\", as the old cluster had. Nothing was changed");
        }
        if (cluster.StoreOnly) throw new UsageException($"{file} has \"storeOnly\", which the old cluster had not. Nothing was changed");
    }

    public static void WriteKeys(ClusterFile cluster, BackupManifest manifest)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        PrivateFiles.CreateFolder(cluster.DataFolder);
        PrivateFiles.CreateFolder(folder.Path);
        foreach (string name in BackupManifest.KeyFiles.Where(name => !File.Exists(Path.Combine(folder.Path, name))))
        {
            if (manifest.Keys.TryGetValue(name, out string? text)) folder.WritePrivate(name, text);
        }
    }
}
