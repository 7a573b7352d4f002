using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Objects.Yaml;
using Hive.Operations.Verdicts;

namespace Hive.Commands.Applying;

/// <summary>
/// Applies manifests to a copy of the cluster, where each object sees the earlier ones. If all are
/// accepted, the cluster makes these writes in one transaction.
/// </summary>
internal static class AtomicApply
{
    /// <summary>Maximum number of attempts, because a controller may change one of the objects meanwhile.</summary>
    private const int Tries = 10;

    /// <summary>The result of an attempt that must be repeated. It is no exit code.</summary>
    private const int Conflict = -1;

    /// <param name="written">Gets the objects of the transaction that has succeeded.</param>
    public static async Task<int> RunAsync(CommandContext context, IReadOnlyList<Manifest> manifests, string? givenNamespace,
        List<WaitTarget> written, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            int code = await ClusterBranch.WithAsync(context, "?transaction=true", "the transaction",
                branch => TryAsync(branch, manifests, givenNamespace, written, attempt == Tries, cancellation), cancellation);
            if (code != Conflict) return code;
            await Task.Delay(attempt * TimeSpan.FromMilliseconds(100), cancellation);
        }
    }

    private static async Task<int> TryAsync(CommandContext branch, IReadOnlyList<Manifest> manifests, string? givenNamespace,
        List<WaitTarget> written, bool isLast, CancellationToken cancellation)
    {
        await using var lines = new StringWriter();
        var applier = new ManifestApplier(branch, givenNamespace, lines);
        if (await applier.ApplyAsync(manifests, cancellation) is var refused and not 0)
        {
            await Console.Error.WriteLineAsync("hive: nothing was changed");
            return refused;
        }
        ApiAnswer committed =
            await branch.Client.SendAsync(HttpMethod.Post, "?commit=true", null, KubernetesClient.Json, KubernetesClient.Json,
                cancellation);
        if (committed.Code == 409 && !isLast) return Conflict;
        if (committed.Ok)
        {
            written.AddRange(applier.Written);
            Console.Write(lines.ToString());
            return 0;
        }
        CommandContext.Complain(committed, "the transaction");
        await Console.Error.WriteLineAsync(committed.Code is >= 400 and < 500 || committed.Fate == Fate.NotDone
            ? "hive: nothing was changed"
            : "hive: either all objects were written or none; run the command again");
        return CommandContext.Failed;
    }
}
