using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Features.Queens;
using Hive.Hosting;
using Hive.Platform.Certificates;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Local.Joining;

/// <summary>Waits until the members of a machine that has joined take part in the cluster.</summary>
internal static class JoinWatch
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500), Patience = TimeSpan.FromMinutes(3);

    /// <summary>A shorter wait is not worth a line.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan OneQuestion = TimeSpan.FromSeconds(5);

    /// <summary>Returns the exit code.</summary>
    /// <param name="queen">Null if the machine has only a drone.</param>
    public static async Task<int> AwaitAsync(ClusterFile cluster, string? queen, CancellationToken cancellation)
    {
        if (queen is not null && !await AwaitAsync(cluster, queen, "votes", FindMissingVoteAsync, cancellation))
        {
            return CommandContext.Failed;
        }
        foreach (DroneEntry drone in cluster.Drones.Where(one => LocalEntry.IsOfThisMachine(one.Listen)))
        {
            if (!await AwaitAsync(cluster, drone.Name, "is ready", FindUnreadinessAsync, cancellation)) return CommandContext.Failed;
        }
        return 0;
    }

    /// <summary>Checks a queen that has joined before. It passes if no queen answers, because the others may need its vote.</summary>
    /// <exception cref="UsageException">The queen has been removed since.</exception>
    public static async Task CheckIsMemberAsync(string file, string queen, CancellationToken cancellation)
    {
        ClusterFile cluster = ClusterOption.Load(file);
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        if ((folder.AuthorityProblem() ?? folder.Problem(queen)) is not null) return;
        // A member gets its name at its first start.
        string data = Path.Combine(cluster.DataFolder, queen);
        if (!Directory.Exists(data)) return;
        IReadOnlyList<ListedQueen>? members = await TryListQueensAsync(cluster, queen, cancellation);
        if (members is null || members.Any(one => one.Name == queen)) return;

        QueenEntry own = cluster.Queens.First(one => one.Name == queen);
        string add = ShellCommand.Cite($"hive member add {queen} --peer {own.Peer} --etcd {own.Etcd} --api {own.Api} --cluster {file}");
        throw new UsageException($"{queen} was removed from the cluster, and its data is outdated. "
            + $"Move {data} away, run {add} on this machine, and then repeat this command");
    }

    private static async Task<IReadOnlyList<ListedQueen>?> TryListQueensAsync(
        ClusterFile cluster, string queen, CancellationToken cancellation)
    {
        using KubernetesClient client = ClientOf(cluster, queen);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(OneQuestion);
        try
        {
            return QueensAnswer.Read((await client.GetAsync("/hive/v1/queens", limit.Token)).Body).Queens;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private static KubernetesClient ClientOf(ClusterFile cluster, string member)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        var queens = new KnownQueens(cluster, Path.Combine(cluster.DataFolder, member), NullLogger.Instance);
        var credentials = new ClientCredentials(folder.LoadAuthority(), folder.Load(member));
        return new KubernetesClient(new QueenPool(queens.Addresses, credentials));
    }

    private static async Task<bool> AwaitAsync(
        ClusterFile cluster, string member, string goal, Func<KubernetesClient, string, CancellationToken, Task<string?>> find,
        CancellationToken cancellation)
    {
        using KubernetesClient client = ClientOf(cluster, member);
        var waited = Stopwatch.StartNew();
        string? told = null;
        while (await find(client, member, cancellation) is { } missing)
        {
            if (waited.Elapsed > Patience)
            {
                await Console.Error.WriteLineAsync(TerminalText.Line($"{member} does not take part yet: {missing}. "
                    + "It keeps trying. `hive doctor` and `journalctl -u 'hive-*'` on this machine say more"));
                return false;
            }
            if (waited.Elapsed > Quiet && missing != told)
            {
                told = missing;
                await Console.Error.WriteLineAsync(TerminalText.Line($"waiting for {member}: {missing}"));
            }
            await Task.Delay(Round, cancellation);
        }
        await Console.Error.WriteLineAsync($"{member} {goal}.");
        return true;
    }

    private static async Task<string?> FindUnreadinessAsync(KubernetesClient client, string node, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync($"/api/v1/nodes/{node}", cancellation);
        if (!answer.Ok) return answer.Code == 404 ? "the drone has not registered its node" : answer.Message;
        JsonNode? ready = (answer.Body?["status"]?["conditions"] as JsonArray)?.FirstOrDefault(one => $"{one?["type"]}" == "Ready");
        return $"{ready?["status"]}" == "True" ? null : $"its node is not ready ({ready?["message"]})";
    }

    private static async Task<string?> FindMissingVoteAsync(KubernetesClient client, string queen, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync("/hive/v1/queens", cancellation);
        if (!answer.Ok) return answer.Message;
        ListedQueen? own = QueensAnswer.Read(answer.Body).Queens?.FirstOrDefault(one => one.Name == queen);
        return own?.Role is "leader" or "follower" ? null : "it has not caught up; the other queens must reach its peer port";
    }
}
