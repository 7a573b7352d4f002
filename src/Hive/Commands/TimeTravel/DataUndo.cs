using Hive.Commands.Volumes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// <c>hive rollback --with-data</c>. It covers the claims of the whole namespace, because a migration
/// usually runs in another workload than the database.
/// </summary>
/// <param name="only">The names of claims. Empty for all.</param>
/// <param name="hasMoment">True if the user has given <c>--to</c>.</param>
internal sealed class DataUndo(CommandContext context, string[] only, bool hasMoment, CancellationToken cancellation)
{
    /// <summary>Restores the objects and stops the newer program first, so that it never runs on the older files.</summary>
    public async Task<int> RunAsync(UndoDialog dialog, CopyPlan plan, IReadOnlyList<RollbackTarget> targets)
    {
        Moment moment = targets.Select(target => target.Moment).MinBy(one => one.Revision);
        List<DataRollback> rollbacks = await PlanAsync(targets, moment);
        rollbacks.ForEach(Show);
        if (dialog.IsDryRun) return await dialog.RunAsync(context, plan, cancellation);
        if (!dialog.Yes && !Confirmation.Ask("Take these files back, after the objects?", "nothing was restored"))
        {
            return CommandContext.Misused;
        }
        dialog = dialog with { BeforeWrites = () => Task.WhenAll(rollbacks.Select(rollback => rollback.AnnounceAsync(moment))) };
        int code = await dialog.RunAsync(context, plan, cancellation);
        try
        {
            if (code != 0) return code;
            await StopUndoneVersionsAsync(plan);
            await Task.WhenAll(rollbacks.Select(rollback => rollback.RunAsync()));
            return 0;
        }
        finally
        {
            foreach (DataRollback left in rollbacks.Where(rollback => !rollback.IsDone))
            {
                Console.WriteLine($"! claim {left.Claim.Name}: {left.DescribeUnfinished()}");
            }
        }
    }

    private static void Show(DataRollback rollback)
    {
        StandbyCommands.Show(rollback);
        if (rollback.Doubt is not var (reason, other)) return;
        Console.WriteLine($"! claim {rollback.Claim.Name}: {reason}. For the files of {other.Taken}: {rollback.CommandFor(other)}");
    }

    /// <summary>Also covers unchanged objects, which an interrupted command may have restored.</summary>
    private Task StopUndoneVersionsAsync(CopyPlan plan) => Task.WhenAll(
        from step in plan.Steps
        where step.Action is CopyAction.Replace or CopyAction.Keep
        select new UndoneVersions(context.Client, step.Object, ConsoleReporter.Instance, cancellation).StopAsync());

    private async Task<List<DataRollback>> PlanAsync(IReadOnlyList<RollbackTarget> targets, Moment moment)
    {
        string[] spaces = [.. targets.Select(target => target.Key.IsNamespace ? target.Key.Name : target.Key.Namespace).Distinct()];
        if (spaces is not [{ Length: > 0 } space]) throw new UsageException("--with-data needs objects of one namespace");

        var objects = new VolumeObjects(context.Client, cancellation);
        PersistentVolumeClaim[] claims = await objects.ListAsync<PersistentVolumeClaim>(space);
        if (only.Except(claims.Select(claim => claim.Name)).FirstOrDefault() is { } unknown)
        {
            throw new UsageException($"there is no claim {unknown} in {space}");
        }
        List<DataRollback> rollbacks = [];
        IEnumerable<PersistentVolumeClaim> bound = claims.Where(claim => claim.Status.Phase == PersistentVolumeClaimPhase.Bound);

        // The chosen claims come first, because they take their partners with them.
        foreach (PersistentVolumeClaim claim in bound.OrderByDescending(claim => only.Contains(claim.Name)))
        {
            if (rollbacks.Any(rollback => rollback.Partners.Contains(claim.Name))) continue;
            bool hasSnapshots = StandbyStorage.Owns(await objects.GetAsync<PersistentVolume>("", claim.Spec.VolumeName));
            if (only.Length > 0 ? !only.Contains(claim.Name) : !hasSnapshots)
            {
                Console.WriteLine($"! claim {claim.Name}: its files stay{(hasSnapshots ? "" : ", because it has no snapshots")}");
                continue;
            }
            var standby = new StandbyClaim(context.Client, space, claim.Name, ConsoleReporter.Instance, cancellation);
            if (!hasMoment) await DataRollback.DemandNonePendingAsync(standby);
            rollbacks.Add(await DataRollback.PlanAsync(standby, moment));
        }
        return rollbacks.Count > 0
            ? rollbacks
            : throw new UsageException($"{space} has no claim of the class standby; `hive backup restore` brings other files back");
    }
}
