using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Documents;
using Hive.Api.Drones;
using Hive.Api.Queens;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Commands;
using Hive.Commands.Members;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Local.Joining;

/// <summary>
/// Makes a machine a queen. Requests the cluster file and the authority's key with the token, which
/// the queen uses up, then continues like <c>hive member add</c>. A failure leaves no key behind.
/// </summary>
internal static class QueenJoin
{
    private const int PeerPort = 2380, EtcdPort = 2379, ApiPort = 6443;

    /// <summary>
    /// Missing addresses are set to the address with which this machine reaches the queens, with
    /// the default ports.
    /// </summary>
    public static QueenEntry EntryOf(JoinTarget target, string name, string? peer, string? etcd, string? api)
    {
        string Address(string? given, int port) => given ?? new IPEndPoint(target.Own, port).ToString();
        return new QueenEntry { Name = name, Peer = Address(peer, PeerPort), Etcd = Address(etcd, EtcdPort), Api = Address(api, ApiPort) };
    }

    /// <param name="drone">A drone on this machine. Null for none.</param>
    /// <exception cref="UsageException">The queens refuse the request, or the name or an address is
    /// in use.</exception>
    public static async Task RunAsync(
        JoinTarget target, JoinPlace place, QueenEntry self, DroneEntry? drone, CancellationToken cancellation)
    {
        await ListenAddresses.WaitUntilFreeAsync(self.Name, self.Listens, ListenAddresses.Timeout, cancellation);
        QueenGrant grant = await AskAsync(target, self, drone, cancellation);
        using var leftovers = new UnfinishedJoin(place);
        try
        {
            await EnterAsync(target, place, self, drone, grant, cancellation);
        }
        catch (UsageException refused) when (!place.HasJoined)
        {
            throw new UsageException(
                $"{refused.Message}. The cluster's keys were removed from this machine; `hive token create --queen` prints a new command");
        }
    }

    private static async Task EnterAsync(
        JoinTarget target, JoinPlace place, QueenEntry self, DroneEntry? drone, QueenGrant grant, CancellationToken cancellation)
    {
        EncryptionKeys keys = EncryptionKeys.Parse(grant.EncryptionKeys, out string? problem);
        if (problem is not null)
        {
            throw new UsageException(
                $"this machine cannot become a queen: the encryption keys that the cluster sent cannot be read: {problem}");
        }
        PrivateFiles.CreateFolder(place.Folder);
        // Use a temporary name, because the final name would mean that the machine has joined.
        string unfinished = Path.Combine(place.Folder, "joining.json");
        await File.WriteAllTextAsync(unfinished, grant.Cluster, cancellation);
        ClusterFile cluster = ClusterOption.Load(unfinished, isFounded: true);
        if (drone is not null)
        {
            cluster = cluster with { Drones = [drone] };
            await File.WriteAllTextAsync(unfinished, cluster.ToJson(), cancellation);
        }
        CertificateFolder certificates = ClusterCertificates.FolderOf(cluster);
        certificates.PutAuthority(grant.Ca, grant.CaKey);
        certificates.Put(ClusterCertificates.ServiceAccounts, new IssuedCertificate(grant.AccountsCertificate, grant.AccountsKey));
        ClusterCertificates.KeyFileOf(certificates).Save(keys);
        ClusterCertificates.Ensure(cluster, TimeProvider.System.GetUtcNow());
        ClientProfile profile = ClientProfile.Load(ClusterCertificates.WriteClients(cluster, certificates).Profile);
        await CommandContext.WithAsync(profile, async context =>
        {
            if (drone is not null && await context.Client.GetAsync($"/api/v1/nodes/{Uri.EscapeDataString(drone.Name)}",
                cancellation) is { Code: not 404 } taken && !(taken.Ok && NodeNames.IsVacant(VolumeObjects.Read<Node>(taken.Body))))
            {
                throw new UsageException(taken.Ok
                    ? $"the node {drone.Name} already exists: choose another name with --drone, "
                        + $"or run {ShellCommand.Cite($"hive node remove {drone.Name}")} first"
                    : taken.Message);
            }
            await AddMemberAsync(context, self, unfinished, cancellation);
            WholeFiles.Place(unfinished, place.ClusterFile);
            // A queen of an earlier release does not use the token up.
            ApiAnswer revoked = await TokenCommands.RevokeAsync(context, target.Token, cancellation);
            if (!revoked.Ok && revoked.Code != 404)
            {
                await Console.Error.WriteLineAsync(
                    $"The token could not be revoked, so it can still be used to add queens: {revoked.Message}. Revoke it with `hive token revoke`.");
            }
            return 0;
        });
        await Console.Error.WriteLineAsync(
            $"{place.Name} has joined the cluster {cluster.Name} as a queen. It votes as soon as it has copied the state.");
    }

    private static async Task<QueenGrant> AskAsync(JoinTarget target, QueenEntry self, DroneEntry? drone, CancellationToken cancellation)
    {
        using var client = new KubernetesClient(new QueenPool(target.Queens, new ClientCredentials(target.Authority, null, target.Token)));
        var wanted = new JsonObject { ["name"] = self.Name, ["peer"] = self.Peer, ["drone"] = drone?.Name };
        ApiAnswer answer = await client.SendAsync(HttpMethod.Post, "/hive/v1/join-queen", wanted, KubernetesClient.Json,
            KubernetesClient.Json, cancellation);
        return answer is { Ok: true, Body: { } grant }
            ? LenientJson.Read(grant, ServerJson.Default.QueenGrant)
            : throw new UsageException($"this machine cannot become a queen: {answer.Message}" + (answer.Code == 401
                ? ". A queen's token works once, and expires. Get a new one with `hive token create --queen` on a queen"
                : ""));
    }

    private static async Task AddMemberAsync(CommandContext context, QueenEntry self, string clusterFile, CancellationToken cancellation)
    {
        using EtcdClient etcd = EtcdClient.Connect(context.Settings);
        var session = new MemberSession(context, etcd, clusterFile, OutputForm.Table);
        try
        {
            // If the member has published a client address, it has already run, and its state is on another disk. It must not start
            // again with the same id and an empty disk, because it would forget its votes.
            MemberTable members = await session.ReadAsync(cancellation);
            if (members.Members.FirstOrDefault(member =>
                member.ClientUrls.Count > 0 && (member.Name == self.Name || member.PeerUrls.Contains("https://" + self.Peer))) is { } known)
            {
                throw new UsageException(
                    $"{MemberTable.Title(known)} at {string.Join(',', known.PeerUrls)} is already a queen: "
                    + $"choose another name with --name, or run {ShellCommand.Cite($"hive member remove {known.Name}")} first");
            }
            await session.EnterAsync(self, learner: false, cancellation);
        }
        catch (MemberCommandException refused)
        {
            throw new UsageException(refused.Message);
        }
    }
}
