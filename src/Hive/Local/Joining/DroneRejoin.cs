using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Hosting;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;
using Hive.Primitives;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Local.Joining;

/// <summary>
/// Brings back a drone that has joined before: its certificate is lost, expired or void, or its machine or the
/// queens have other addresses. Its name, its settings and its volumes stay.
/// </summary>
internal static class DroneRejoin
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Does nothing if the drone needs no help, so that the first line can be run again after its token has ended.</summary>
    /// <param name="listen">The address that the user gave, or null.</param>
    /// <param name="find">Finds the queens of the line.</param>
    /// <exception cref="UsageException">The drone has no certificate and gets none.</exception>
    public static async Task RunAsync(JoinPlace place, string? listen, Func<Task<JoinTarget>> find, CancellationToken cancellation)
    {
        string file = place.CurrentFile();
        ClusterFile cluster = ClusterOption.Load(file);
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        if (cluster.Drones is not [var self]) return;
        if (folder.HasAuthority)
        {
            await ReplaceVoidCertificateAsync(place, cluster, self, find, cancellation);
            return;
        }
        string? unusable = folder.AuthorityProblem() ?? folder.Problem(self.Name);
        var address = IPEndPoint.Parse(self.Listen);
        bool hasMoved = ListenAddresses.Try(address) == System.Net.Sockets.SocketError.AddressNotAvailable;
        string? trouble = unusable
            ?? (hasMoved ? $"this machine no longer has the address {address.Address}" : await AskAsync(cluster, self, cancellation));
        if (trouble is null) return;
        await Console.Error.WriteLineAsync($"{self.Name} asks for a new certificate: {trouble}");
        try
        {
            JoinTarget target = await find();
            JsonObject current = await DroneJoin.FetchCertificateAsync(target, place with { Name = self.Name }, cancellation);
            if (hasMoved) self = self with { Listen = listen ?? new IPEndPoint(target.Own, address.Port).ToString() };
            JsonObject own = DeepJson.Parse((cluster with { Drones = [self] }).ToJson())!.AsObject();
            own["queens"] = current["queens"]?.DeepClone();
            DroneJoin.Write(file, own);
            await Console.Error.WriteLineAsync($"{self.Name} has a new certificate. Its volumes stay.");
        }
        catch (UsageException refused) when (unusable is null && !hasMoved)
        {
            // The drone also serves its pods while the queens are away.
            await Console.Error.WriteLineAsync($"{self.Name} keeps its certificate: {refused.Message}");
        }
    }

    /// <summary>A machine with the authority's key renews its certificates itself, but cannot see that a removal has voided one.</summary>
    private static async Task ReplaceVoidCertificateAsync(
        JoinPlace place, ClusterFile cluster, DroneEntry self, Func<Task<JoinTarget>> find, CancellationToken cancellation)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        if ((folder.AuthorityProblem() ?? folder.Problem(self.Name)) is not null) return;
        string? refusal = await AskAsync(cluster, self, cancellation);
        if (refusal?.Contains(MessageParts.NodeRemoved, StringComparison.Ordinal) != true) return;
        await DroneJoin.FetchCertificateAsync(await find(), place with { Name = self.Name }, cancellation);
        await Console.Error.WriteLineAsync($"{self.Name} was removed, and has a new certificate. Its volumes stay.");
    }

    /// <summary>Null if a queen of the cluster file accepts the certificate.</summary>
    private static async Task<string?> AskAsync(ClusterFile cluster, DroneEntry self, CancellationToken cancellation)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        using var client = new KubernetesClient(new QueenPool(
            new KnownQueens(cluster, Path.Combine(cluster.DataFolder, self.Name), NullLogger.Instance).Addresses,
            new ClientCredentials(folder.LoadAuthority(), folder.Load(self.Name))));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        try
        {
            ApiAnswer answer = await client.GetAsync($"/api/v1/nodes/{Uri.EscapeDataString(self.Name)}", limit.Token);
            return answer.Ok || answer.Code == 404 ? null : answer.Message;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return "no queen of the cluster file answers";
        }
    }
}
