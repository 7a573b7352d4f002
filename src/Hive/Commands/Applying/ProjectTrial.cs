using Hive.Context;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>Tries the change of a Compose project without changing the cluster.</summary>
internal sealed class ProjectTrial(CommandContext context, ProjectChange change, CancellationToken cancellation)
{
    /// <summary>Lets the server check each object before the first one is written.</summary>
    public async Task<bool> IsAcceptedAsync()
    {
        LiveProject live = change.Live;
        HiveObject[] replaced = [.. change.Replaced];
        Manifest[] checkable = [.. change.Translation.Objects.Where(one => live.NeedsWrite(one) && !replaced.Contains(live.Find(one)))];
        Task<int> CheckAsync(CommandContext place, DryRun dryRun) =>
            new ManifestApplier(place, null, TextWriter.Null, dryRun) { ShowsWarnings = false }.ApplyAsync(checkable, cancellation);

        // A dry run needs the namespace, so a new project is tried on a copy of the cluster.
        int code = live.NeedsWrite(change.Translation.Namespace)
            ? await ClusterBranch.WithAsync(context, "", "the trial", branch => CheckAsync(branch, DryRun.None), cancellation)
            : await CheckAsync(context, DryRun.Server);
        return code == 0;
    }

    /// <summary>Makes all changes on a copy of the cluster.</summary>
    /// <param name="applied">Gets the changes.</param>
    public async Task<int> RehearseAsync(CommandContext branch, List<AppliedObject> applied) =>
        await RehearseAsync(branch, applied, await PlaceClaimsAsync(), showsWarnings: true);

    /// <inheritdoc cref="StrandedServices.RefuseAsync"/>
    public async Task RefuseStrandingAsync()
    {
        ClaimPlacement placement = await PlaceClaimsAsync();
        Task<int> RehearseQuietlyAsync(CommandContext branch) => RehearseAsync(branch, [], placement, showsWarnings: false);

        var stranded = new StrandedServices(change.Translation, change.Live, placement, change.Input.Namespace);
        await stranded.RefuseAsync(context, RehearseQuietlyAsync, cancellation);
    }

    public Task<ClaimPlacement> PlaceClaimsAsync() =>
        ClaimPlacement.PlanAsync(context.Client, change.Input.Namespace, change.Translation.Claims, change.Live, cancellation);

    private async Task<int> RehearseAsync(CommandContext branch, List<AppliedObject> applied, ClaimPlacement placement, bool showsWarnings)
    {
        foreach (HiveObject value in change.Deleted)
        {
            await LiveProject.DeleteAsync(branch.Client, value, waits: false, cancellation);
            applied.Add(new AppliedObject(ObjectReader.TitleOf(value), value.Namespace, IsNew: false, []) { IsDeleted = true });
        }
        var applier = new ManifestApplier(branch, null, TextWriter.Null) { Applied = applied, ShowsWarnings = showsWarnings };
        IEnumerable<Manifest> claims = change.Translation.Claims.Select(plan => ClaimFiller.Placed(plan, placement));
        IEnumerable<Manifest> ofServices = change.Translation.Services.SelectMany(service => service.Objects);
        Manifest[] objects = [change.Translation.Namespace, .. claims, .. ofServices];
        return await applier.ApplyAsync([.. objects.Where(change.Live.NeedsWrite)], cancellation);
    }
}
