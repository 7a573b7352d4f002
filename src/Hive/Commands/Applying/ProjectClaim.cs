using Hive.Compose;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects.Yaml;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>Creates the claim of a project's volume before the first apply, so that a load can fill it before any service starts.</summary>
internal static class ProjectClaim
{
    /// <summary>Returns the name of the claim, which may exist already.</summary>
    /// <param name="volume">The name under the key <c>volumes</c>.</param>
    /// <param name="isPlaced">False if the user chooses the node.</param>
    public static async Task<string> CreateAsync(
        CommandContext context, ComposeInput project, string volume, bool isPlaced, CancellationToken cancellation)
    {
        Translation translation = project.Translate();
        ClaimPlan? plan = translation.Claims.FirstOrDefault(one => one.Volume == volume);
        if (plan is null)
        {
            string known = string.Join(", ", translation.Claims.Select(one => one.Volume).OfType<string>().DefaultIfEmpty("none"));
            throw new UsageException($"no service of the project has a volume {volume} of its own. Such volumes are: {known}");
        }
        LiveProject live = await LiveProject.ReadAsync(context.Client, project, cancellation);
        var placement = await ClaimPlacement.PlanAsync(context.Client, project.Namespace, translation.Claims, live, cancellation);
        Manifest[] objects = [translation.Namespace, isPlaced ? ClaimFiller.Placed(plan, placement) : plan.Claim];

        int code = await new ManifestApplier(context, null, Console.Out).ApplyAsync([.. objects.Where(live.NeedsWrite)], cancellation);
        return code == 0 ? plan.Claim.Name : throw new RefusalException("nothing was loaded");
    }
}
