namespace Hive.Transfer.Copying;

/// <summary>The steps of a copy in their order. The preview prints them, and <see cref="ObjectCopier"/> does nothing else. Pure.</summary>
internal sealed record CopyPlan(IReadOnlyList<CopyStep> Steps, PresentCluster Cluster, CopyChoices Choices)
{
    public IEnumerable<CopyStep> Changes => Steps.Where(step => step.Changes);

    /// <summary>The steps that give rights which the user has not asked for by name.</summary>
    public IEnumerable<CopyStep> Grants => Steps.Where(IsGrant);

    /// <summary>A StatefulSet would start on a new, empty claim, and an operator would make new passwords.</summary>
    public static bool NeedsData(CopyStep step) => step.Action == CopyAction.Replace
        ? step.Object.MayManageClaims
        : step.Action is CopyAction.Create or CopyAction.Delete && CopyOrder.StageOf(step) >= CopyStage.CustomResources;

    /// <summary>The plan with other steps. Those that need a refused claim, Secret or isolation wait.</summary>
    public CopyPlan With(IEnumerable<CopyStep> steps)
    {
        CopyStep[] all = [.. steps];
        ILookup<string, SavedObject> lacking = all
            .Where(step => step is { Action: CopyAction.Refuse, Saved.IsPrerequisite: true, Present: null or { IsLeaving: true } })
            .ToLookup(step => step.Object.Namespace, step => step.Object);
        CopyStep Held(CopyStep step) => NeedsData(step) && lacking[step.Object.Namespace].FirstOrDefault() is { } data
            ? step.Stopped(CopyAction.Wait, $"{data} was not copied")
            : step;
        return this with { Steps = [.. all.Select(Held)] };
    }

    public CopyPlan WithoutGrants(string why) => With(Steps.Select(step => IsGrant(step) ? step.Stopped(CopyAction.Refuse, why) : step));

    private bool IsGrant(CopyStep step) => step.Grant is not null && !Choices.Named.Contains(step.Object.Key);
}
