using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Commands.Health;

namespace Hive.Doctor;

/// <summary>Shows what <c>hive status</c> and <c>hive why</c> know: the store, the backups, and the troubles of queens and nodes.</summary>
internal sealed class ClusterCheck : ICheck
{
    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        if (patient.Profile is not { } profile) return [];
        QueenRow[] queens = await StatusCommand.QueensAsync(profile, cancellation);
        bool isStoreOnly = profile.Queens.Count == 0;
        StoreReport? store = StoreReport.Of(queens);
        List<Finding> findings = store is null ? [] : [store.Judge()];
        findings.AddRange((await BackupReport.ReadAsync(profile, queens, cancellation)).Findings(isStoreOnly));
        if (isStoreOnly) return findings;
        bool isReachable = store is not null || await AnswersAsync(profile, cancellation);
        if (!isReachable) return findings;
        using var client = KubernetesClient.Connect(profile);
        var troubles = new ToldTroubles(await client.GetAsync(ToldTroubles.Route, cancellation));
        bool hasPaths = (await VersionCheck.NodesAsync(profile, cancellation)).Nodes is { Count: > 1 };
        if (hasPaths) findings.AddRange(troubles.OfWorkingPaths());
        if (store is not null) findings.AddRange(await AccountCheck.LookAsync(client, cancellation));
        return [.. findings, .. troubles.OfMachines(knowsStore: store is not null), troubles.OfWorkloads()];
    }

    /// <summary>A client with fail-over would wait long for queens that are all away.</summary>
    private static async Task<bool> AnswersAsync(ClientProfile profile, CancellationToken cancellation) =>
        (await QueenCalls.AskAllAsync(profile, "/version", _ => Task.FromResult(""), cancellation)).Any(queen => queen.Answer is not null);
}
