using System.Text.Json.Nodes;

namespace Hive.Jepsen.Members;

/// <summary>Copies what a clone of a queen's machine would have: its folder, the keys and the cluster file.</summary>
internal static class QueenCopy
{
    /// <summary>Returns the start of the copy. Its cluster file differs only in its own addresses.</summary>
    /// <param name="original">A queen that is stopped.</param>
    /// <param name="data">The data folder of the cluster.</param>
    /// <param name="target">The data folder of the copy.</param>
    public static async Task<QueenStart> WriteAsync(QueenStart original, string data, string target, QueenAddresses addresses)
    {
        QueenFiles.Of(data, original.Name).CopyTo(Path.Combine(target, original.Name));
        string keys = Directory.CreateDirectory(Path.Combine(target, "pki")).FullName;
        foreach (string pattern in (string[])["*.crt", "*.key", "*.keys", "*.pub", original.Name + ".*"])
        {
            foreach (string file in Directory.GetFiles(Path.Combine(data, "pki"), pattern))
            {
                File.Copy(file, Path.Combine(keys, Path.GetFileName(file)), overwrite: true);
            }
        }

        JsonNode description = JsonNode.Parse(await File.ReadAllTextAsync(original.ClusterFile))!;
        JsonNode own = description["queens"]!.AsArray().Single(queen => (string?)queen!["name"] == original.Name)!;
        own["peer"] = addresses.Peer;
        own["etcd"] = addresses.Etcd;
        own["api"] = addresses.Api;
        description["data"] = ".";
        string clusterFile = Path.Combine(target, "cluster.json");
        await File.WriteAllTextAsync(clusterFile, description.ToJsonString());
        return original with { ClusterFile = clusterFile };
    }
}
