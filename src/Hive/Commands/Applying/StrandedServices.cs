using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Context;
using Hive.Control.Rehearsals;
using Hive.Features.Plans;
using Hive.Objects;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>Finds the services that an apply would stop for a pod that finds no node. It asks the plan of <c>hive plan</c>.</summary>
internal sealed class StrandedServices(Translation translation, LiveProject live, ClaimPlacement placement, string space)
{
    /// <summary>The serving services whose old pod ends before the new one has a node, by the title of their Deployment.</summary>
    private readonly Dictionary<string, ServicePlan> _atRisk = translation.Services
        .Where(service => live.Find(service.Workload) is Deployment { Status.ReadyReplicas: > 0 } && StopsFirst(service))
        .ToDictionary(service => $"deployment/{service.Workload.Name}");

    /// <summary>Refuses the apply if there is such a service. It goes on if no queen can make a plan.</summary>
    /// <param name="rehearse">Makes the apply's changes on a copy of the cluster. Returns an exit code.</param>
    public async Task RefuseAsync(CommandContext context, Func<CommandContext, Task<int>> rehearse, CancellationToken cancellation)
    {
        if (_atRisk.Count == 0) return;
        PlanAnswer? plan = null;
        async Task<int> PlanAsync(CommandContext branch)
        {
            int code = await rehearse(branch);
            if (code != 0) return code;
            ApiAnswer ran = await branch.Client.SendAsync(
                HttpMethod.Post, "?", null, KubernetesClient.Json, KubernetesClient.Json, cancellation);
            plan = ran is { Ok: true, Body: { } body } ? PlanAnswer.Read(body) : null;
            return 0;
        }

        await ClusterBranch.WithAsync(context, "", "the trial", PlanAsync, cancellation);
        if (plan is null)
        {
            await Console.Error.WriteLineAsync("Warning: no queen has tried whether the new pods find a node");
            return;
        }
        string[] problems = [.. plan.Pods.Where(IsStranded).DistinctBy(pod => pod.Workload).Select(Describe)];
        if (problems.Length > 0) throw new RefusalException(string.Join('\n', problems.Append("nothing was changed")));
    }

    private static bool StopsFirst(ServicePlan service) =>
        (string?)service.Workload.Document["spec"]?["strategy"]?["type"] == DeploymentStrategyType.Recreate;

    private bool IsStranded(PodForecast pod) => pod.Fate == PodFate.Pending && pod.Namespace == space && _atRisk.ContainsKey(pod.Workload);

    private string Describe(PodForecast pod)
    {
        ServicePlan service = _atRisk[pod.Workload];
        string[] moves = [.. placement.MovesOf(service.ClaimsOfGroup, space, live).Select(move => ShellCommand.Cite($"{move}"))];
        string stop = ShellCommand.Cite($"hive scale deploy/{service.Workload.Name} -n {space} --replicas 0");
        string remedy = moves.Length > 0
            ? $"Services that share a volume need one node. First run {string.Join(" and ", moves)}"
            : $"Make room for it, or change what it asks for. To stop it anyway, first run {stop}";
        return $"{service.Name} would stop, and its new pod would find no node: {pod.Reason.TrimEnd('.')}. {remedy}";
    }
}
