using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Operations.Verdicts;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>Writes the claims of a Compose project, and then its services in the order of <c>depends_on</c>.</summary>
internal sealed class ProjectWriter(CommandContext context, ManifestApplier applier, WaitOptions wait, CancellationToken cancellation)
{
    private readonly ImageVolumeSearch _search = new(context, wait, cancellation);
    private readonly HashSet<string> _applied = [], _startedSteps = [];

    private enum PassResult { Written, Refused, FoundImageVolumes }

    /// <summary>Returns false if the server has refused an object.</summary>
    public async Task<bool> TryWriteAsync(ProjectChange change)
    {
        PassResult result = await WriteAsync(change);

        // The search looks at each service only once, so this ends.
        while (result == PassResult.FoundImageVolumes)
        {
            LiveProject live = await LiveProject.ReadAsync(context.Client, change.Input, cancellation);
            result = await WriteAsync(change.Retranslated() with { Live = live, Orphans = [] });
        }
        return result == PassResult.Written;
    }

    private static ServicePlan ServiceOf(Prerequisite need, ProjectChange change) =>
        change.Translation.Services.Single(service => service.Name == need.Service);

    private async Task<PassResult> WriteAsync(ProjectChange change)
    {
        if (!await TryWriteClaimsAsync(change)) return PassResult.Refused;
        await new InheritedAddresses(change).HandOverAsync(context.Client, cancellation);
        await ComposeRemoval.DeleteAsync(context, change.Orphans, cancellation);

        // A service that starts early must not get the address of a pod that this apply replaces later.
        IReadOnlyList<ServicePlan> services = change.Translation.Services;
        if (!await TryApplyOnceAsync(services.SelectMany(change.Live.NewLastingAddresses))) return PassResult.Refused;

        foreach (ServicePlan service in services)
        {
            bool hasLearned = await LearnImageVolumesAsync(service.Needs.Select(need => ServiceOf(need, change)), change.Input);
            if (hasLearned) return PassResult.FoundImageVolumes;
            if (!await TryWriteServiceAsync(service, change)) return PassResult.Refused;
        }
        return await LearnImageVolumesAsync(services, change.Input) ? PassResult.FoundImageVolumes : PassResult.Written;
    }

    private async Task<bool> TryWriteClaimsAsync(ProjectChange change)
    {
        ClaimPlacement placement = await new ProjectTrial(context, change, cancellation).PlaceClaimsAsync();
        IEnumerable<ClaimPlan> missing = change.Translation.Claims.Where(plan => change.Live.NeedsWrite(plan.Claim));
        Manifest[] claims = [.. missing.Select(plan => ClaimFiller.Held(plan, placement, change.Input))];
        if (await applier.ApplyAsync(claims, cancellation) != 0) return false;
        await new ClaimFiller(context.Client, change.Input.Namespace, cancellation).FillAsync(change.Translation.Claims, placement);
        return true;
    }

    private async Task<bool> TryWriteServiceAsync(ServicePlan service, ProjectChange change)
    {
        // A step runs once in each apply, even if the new claim of a neighbour has changed its template.
        if (_startedSteps.Contains(service.Name)) return true;
        if (RestartOnFailure.IsStep(LiveProject.TemplateOf(service))) _startedSteps.Add(service.Name);

        await AwaitNeedsAsync(service, change);
        await ComposeRemoval.DeleteAsync(context, [.. change.Live.Replaced(service)], cancellation);

        // The workload must not start without its network policy.
        if (!await TryApplyOnceAsync(service.Objects.Where(one => one != service.Workload))) return false;
        if (!await TryApplyOnceAsync([service.Workload])) return false;
        await ComposeRemoval.DeleteAsync(context, [.. change.Live.UnusedFiles(service)], cancellation);
        return true;
    }

    /// <summary>Leaves out the manifests that this command has applied before.</summary>
    private async Task<bool> TryApplyOnceAsync(IEnumerable<Manifest> manifests)
    {
        Manifest[] unapplied = [.. manifests.Where(one => !_applied.Contains(one.Document.ToJsonString()))];
        _applied.UnionWith(unapplied.Select(one => one.Document.ToJsonString()));
        return await applier.ApplyAsync(unapplied, cancellation) == 0;
    }

    /// <summary>Returns true if one of the applied services needs a further claim.</summary>
    private async Task<bool> LearnImageVolumesAsync(IEnumerable<ServicePlan> applied, ComposeInput input)
    {
        Dictionary<string, string[]> found = await _search.RunAsync(applied);
        foreach ((string service, string[] paths) in found)
        {
            Console.WriteLine($"{service}: adding a claim for each VOLUME of its image: {TerminalText.Line(ImageVolumeGuard.Join(paths))}");
            _startedSteps.Remove(service);
            input.Images.Volumes[service] = [.. input.Images.Volumes[service].Union(paths)];
        }
        return found.Count > 0;
    }

    private async Task AwaitNeedsAsync(ServicePlan service, ProjectChange change)
    {
        foreach (Prerequisite need in service.Needs)
        {
            var target = WaitTarget.Of(ServiceOf(need, change).Workload.Document);
            WaitGoal goal = need.MustBeReady ? WaitGoal.Ready : WaitGoal.Started;
            bool isMet = await RolloutWait.UntilAsync(context, [target], goal, wait, cancellation);
            if (isMet || !need.IsRequired) continue;
            IEnumerable<string> left = change.Input.Source.Services.SkipWhile(name => name != service.Name);
            throw new RefusalException($"{service.Name} depends on {need.Service}. Not applied: {string.Join(", ", left)}");
        }
    }
}
