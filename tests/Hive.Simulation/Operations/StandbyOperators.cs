using Hive.Objects;
using Hive.Operations;
using Hive.Simulation.Pods;
using Hive.Simulation.World;

namespace Hive.Simulation.Operations;

/// <summary>Moves and rolls back claims of the class <c>standby</c> by operations. Users cancel some, or lose their rights.</summary>
internal sealed class StandbyOperators(PodsWorld world, OperationLeaders leaders, SimRandom random)
{
    private static readonly TimeSpan LongestSecondThought = TimeSpan.FromSeconds(3);

    public OperationChecker Checker => leaders.Checker;

    public Task MoveAsync(PersistentVolume volume, string node) => BeginAsync(new StandbyMove(Applications.Space, ClaimOf(volume), node));

    /// <param name="restoreObjects">Writes the template of the database anew.</param>
    public Task RollBackAsync(PersistentVolume volume, string database, Func<Task<string>> restoreObjects)
    {
        if (StandbyStorage.RecordOf(volume) is not { UndoPoints: [.., var last] } record) return Task.CompletedTask;

        leaders.RestoreObjects = restoreObjects;
        var goal = new RollbackGoal(ClaimOf(volume), last.Snapshot, record.Epoch);
        var objects = new ObjectUndo($"{last.From}", HasChanges: true, [new UndoneWorkload(nameof(Deployment), database)]);
        return BeginAsync(new FileRollback(Applications.Space, [goal], random.OneIn(4) ? null : objects));
    }

    public Task ConsentAsync(PersistentVolume volume, StandbyProblem shown) =>
        BeginAsync(new StandbyConsent(Applications.Space, ClaimOf(volume), shown));

    private static string ClaimOf(PersistentVolume volume) => volume.Spec.ClaimRef!.Name;

    private async Task BeginAsync(Workflow workflow)
    {
        var request = new OperationRequest(workflow);
        var begun = await leaders.Desk.BeginAsync(request, leaders.Accounts.Present, _ => true, CancellationToken.None);
        world.Note($"user: {workflow.Describe()} {begun.Error?.Message}");
        if (begun.TryGet(out var entry, out _) && !world.IsHealed && random.OneIn(3)) world.Own(InterruptAsync(entry.Id));
    }

    private async Task InterruptAsync(long id)
    {
        await world.Time.After(random.Between(TimeSpan.Zero, LongestSecondThought));
        if (random.OneIn(2))
        {
            world.Note($"user: cancels operation {id} {(await leaders.Desk.CancelAsync(id, CancellationToken.None)).Error?.Message}");
            return;
        }
        world.Note($"{leaders.Accounts.Present.User.Name} loses its rights");
        leaders.Accounts.ReplaceUser(revokesCredential: random.OneIn(2));
    }
}
