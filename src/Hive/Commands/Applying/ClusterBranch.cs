using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Features.Plans;

namespace Hive.Commands.Applying;

/// <summary>A copy of the cluster on one queen, for the time of a command.</summary>
internal static class ClusterBranch
{
    /// <summary>Makes one queen create the copy, runs an action on it, and removes it.</summary>
    /// <param name="query">Empty, or <c>?transaction=true</c> for a copy whose writes can be committed.</param>
    /// <param name="what">Names the command's work in errors.</param>
    public static async Task<int> WithAsync(
        CommandContext context, string query, string what, Func<CommandContext, Task<int>> work, CancellationToken cancellation)
    {
        // This read lets the pool choose a queen that works.
        if (await context.Client.GetAsync("/readyz", cancellation) is { Code: 0 }) return await NoQueenAsync();
        Uri chosen = context.Client.Pool.Preferred;
        foreach (string queen in context.Settings.Queens.OrderByDescending(queen => new Uri(queen) == chosen))
        {
            // Only the queen that created the copy has it, so all requests must go to that queen.
            ClientProfile one = context.Settings with { Queens = [queen] };
            using KubernetesClient client = KubernetesClient.Connect(one);
            ApiAnswer made = await client.SendAsync(HttpMethod.Post, "/branches" + query, null, KubernetesClient.Json,
                KubernetesClient.Json, cancellation);
            if (made.Fate == Fate.Unknown) continue;
            if (!made.Ok) return CommandContext.Complain(made, what);
            (_, string path, bool isTransaction) = BranchAnswer.Read(made.Body);
            try
            {
                if (query.Length > 0 && !isTransaction)
                {
                    await Console.Error.WriteLineAsync($"hive: {queen} runs a version without transactions; upgrade it");
                    return CommandContext.Failed;
                }
                using KubernetesClient branch = KubernetesClient.Connect(one, path);
                return await work(new CommandContext(one, "", branch));
            }
            finally
            {
                await client.DeleteAsync(path, null, CancellationToken.None);
            }
        }
        return await NoQueenAsync();
    }

    private static async Task<int> NoQueenAsync()
    {
        await Console.Error.WriteLineAsync("hive: no queen answers; `hive status` shows details");
        return CommandContext.Failed;
    }
}
