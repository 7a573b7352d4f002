using Hive.Context;
using Hive.Objects;
using Hive.Operations;
using Hive.Operations.Verdicts;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Applying;

/// <summary>Deletes objects of a Compose project.</summary>
internal static class ComposeRemoval
{
    /// <summary><c>hive delete -f compose.yaml</c>. Like <c>docker compose down</c>, it keeps the volumes.</summary>
    public static async Task<int> RunAsync(CommandContext context, ComposeInput input, bool removesOrphans, CancellationToken cancellation)
    {
        LiveProject live = await LiveProject.ReadAsync(context.Client, input, cancellation);
        HiveObject[] doomed = [.. live.OfActiveServices(), .. live.Orphans(removesOrphans)];
        Service[] unused = [.. live.AddressesWithoutCallers(doomed)];
        if (doomed.Length == 0) Console.WriteLine($"The project {input.Source.Name} has no services in the namespace {input.Namespace}.");
        await DeleteAsync(context, [.. doomed, .. unused], cancellation);
        if (live.Addresses.Except(unused).Any()) Console.WriteLine("Some addresses stay, because other services may have them.");

        string[] claims = [.. live.Claims.Select(claim => claim.Name)];
        if (claims.Length == 0) return 0;
        var names = ShellCommand.OfArguments(claims);
        Console.WriteLine($"The volumes stay. {ShellCommand.Cite($"hive delete -n {input.Namespace} pvc {names}")} deletes them.");
        return 0;
    }

    /// <summary>Returns when the pods have ended, so that a successor is alone on their volumes. Their policies go after them.</summary>
    public static async Task DeleteAsync(CommandContext context, IReadOnlyList<HiveObject> doomed, CancellationToken cancellation)
    {
        HiveObject[] workloads = [.. doomed.Where(one => WorkloadPods.TemplateOf(one) is not null)];
        foreach (HiveObject workload in workloads) await LiveProject.DeleteAsync(context.Client, workload, waits: true, cancellation);
        foreach (HiveObject value in workloads.Union(doomed))
        {
            if (!workloads.Contains(value)) await LiveProject.DeleteAsync(context.Client, value, waits: false, cancellation);
            await UntilGoneAsync(context, value, cancellation);
            Console.WriteLine($"{ObjectReader.TitleOf(value)} deleted");
        }
    }

    private static Task UntilGoneAsync(CommandContext context, HiveObject value, CancellationToken cancellation)
    {
        async Task<bool> IsGoneAsync() => (await context.Client.GetAsync(ObjectReader.PathOf(value), cancellation)).Code == 404;

        var grace = TimeSpan.FromSeconds(WorkloadPods.TemplateOf(value)?.Spec.TerminationGracePeriodSeconds ?? 0);
        string hint = ShellCommand.Cite($"hive why -n {value.Namespace}");
        return new VolumeObjects(context.Client, cancellation)
            .UntilAsync(IsGoneAsync, grace + OperationLimits.Patience, $"{ObjectReader.TitleOf(value)} does not end; {hint} says why");
    }
}
