using System.Net;
using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;

namespace Hive.Local.Joining;

/// <summary>
/// Makes a machine a drone. Requests its certificate with the token, and stores the necessary data
/// about the cluster.
/// </summary>
internal static class DroneJoin
{
    private const int DronePort = 10250;

    /// <param name="listen">Null: the address with which this machine reaches the queens.</param>
    public static DroneEntry EntryOf(JoinTarget target, string name, string? listen, string runtime) => new()
    {
        Name = name,
        Listen = listen ?? new IPEndPoint(target.Own, DronePort).ToString(),
        Runtime = runtime,
    };

    /// <exception cref="UsageException">The queens refuse the request.</exception>
    public static async Task RunAsync(JoinTarget target, JoinPlace place, DroneEntry self, CancellationToken cancellation)
    {
        if (Directory.Exists(Path.Combine(place.Folder, place.Name, "snapshots")))
        {
            throw new UsageException($"{place.Name} is the queen of this machine; give the drone another name with --name");
        }
        JsonObject cluster = await FetchCertificateAsync(target, place, cancellation);
        cluster["drones"] = new JsonArray(new JsonObject { ["name"] = self.Name, ["listen"] = self.Listen, ["runtime"] = self.Runtime });
        // Write this file last, because it shows that the machine has joined.
        Write(place.ClusterFile, cluster);
        await Console.Error.WriteLineAsync($"{place.Name} has joined the cluster {cluster["name"]}.");
    }

    /// <summary>Stores the authority and a new certificate. Returns the queens' cluster file.</summary>
    /// <exception cref="UsageException">The queens refuse the request.</exception>
    public static async Task<JsonObject> FetchCertificateAsync(JoinTarget target, JoinPlace place, CancellationToken cancellation)
    {
        JoinGrant grant;
        try
        {
            grant = await NodeCertificates.JoinAsync(target.Queens, target.Authority, target.Token, place.Name, cancellation);
        }
        catch (DroneStartException refused)
        {
            throw new UsageException(refused.Message);
        }
        var cluster = DeepJson.Parse(grant.ClusterFile) as JsonObject
            ?? throw new UsageException("the queens are too old for `hive join`; upgrade them first");
        PrivateFiles.CreateFolder(place.Folder);
        var certificates = new CertificateFolder(Path.Combine(place.Folder, "pki"));
        certificates.PutAuthority(target.Authority.ExportCertificatePem());
        certificates.Put(place.Name, grant.Certificate);
        return cluster;
    }

    public static void Write(string file, JsonObject cluster) =>
        WholeFiles.Write(file, ReadableJson.Write(cluster) + "\n", WholeFiles.Public);
}
