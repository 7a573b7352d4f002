using Hive.Control;
using Hive.Features.Operations;
using Hive.Objects;
using Hive.Operations;
using Hive.Simulation.Pods;
using Hive.Simulation.World;
using Microsoft.Extensions.Logging;

namespace Hive.Simulation.Operations;

/// <summary>Checks the steps and the ends of operations. It is also the keepers' log, which gets only unexpected errors.</summary>
internal sealed class OperationChecker(PodsWorld world, OperationStore records, SimAccounts accounts) : ILogger
{
    private readonly HashSet<long> _ended = [];

    /// <summary>The UIDs of the pods that each drain has found on its node.</summary>
    private readonly Dictionary<long, string[]> _drainedPods = [];

    /// <summary>The names of the pods without a controller that an operation must create again, with their former UIDs.</summary>
    private readonly SortedDictionary<string, string> _owedPods = new(StringComparer.Ordinal);

    /// <summary>The rollbacks whose objects have gone back, with the database's image after that.</summary>
    private readonly Dictionary<long, string> _restoredImages = [];

    private readonly Dictionary<long, TimeSpan> _firstSeen = [];

    private int _done;

    public (string Name, long Count)[] Counts => [("operations", _ended.Count), ("done", _done)];

    public OperationEntry[] Running => [.. records.List(world.Api.Storage.Local).Where(entry => !entry.Record.HasEnded)];

    /// <summary>The claims whose marks a command of an earlier release has written.</summary>
    public HashSet<string> MarkedByHand { get; } = [];

    public void NoteRestoredObjects(long rollback) => _restoredImages[rollback] = DatabaseImage();

    public bool Owes(string pod) => _owedPods.ContainsKey(pod);

    public bool HasOperation(string claim) =>
        Running.Any(entry => entry.Record.Workflow.ListClaims().Contains($"{Applications.Space}/{claim}"));

    public void Asked(OperationCreator creator, Step step)
    {
        bool isRevoked = accounts.FindRevocation(creator) is not null;
        bool changesWhatRuns = step is Step.Create or Step.Delete { Value: Pod { Status.Phase: PodPhase.Running } };
        bool isGain = isRevoked || (changesWhatRuns && creator.User.Name == Creators.Cluster.User.Name);
        if (isGain) world.Fail(new Violation("no-right-is-gained", $"{creator.User.Name} may not {step.Subject}"));
    }

    public void Deletes(Pod pod)
    {
        if (PodRestart.IsBare(pod)) _owedPods[pod.Name] = pod.Metadata.Uid;
    }

    /// <summary>The user of a drain has allowed the loss of the pod.</summary>
    public void Evicts(Pod pod) => _owedPods.Remove(pod.Name);

    public void Look()
    {
        foreach ((string name, string uid) in _owedPods.ToArray())
        {
            if (FindPod(name) is { } present && present.Metadata.Uid != uid) _owedPods.Remove(name);
        }
        MarkedByHand.RemoveWhere(claim => VolumeMove.TargetOf(VolumeOf(claim)) is null);
        foreach (OperationEntry entry in records.List(world.Api.Storage.Local))
        {
            _firstSeen.TryAdd(entry.Id, world.Timeline.Now);
            if (entry.Record.Workflow is NodeDrain drain && !_ended.Contains(entry.Id)) _drainedPods.TryAdd(entry.Id, UidsOn(drain.Node));
            if (entry.Record.HasEnded && _ended.Add(entry.Id)) CheckEnd(entry);
        }
    }

    /// <summary>The faults have ended long ago, and no user has acted since.</summary>
    public void CheckRest()
    {
        foreach (OperationEntry entry in Running)
        {
            bool awaitsUser = entry.Record is { IsAdopted: true, State: OperationState.Hindered, Reason.Length: > 0 };
            Violation.Unless(awaitsUser, "operations-end", () => Describe(entry));
        }
    }

    /// <summary>The owner has followed all advice.</summary>
    public void CheckPods()
    {
        string[] lost = [.. _owedPods.Keys.Where(name => FindPod(name) is null)];
        Violation.Unless(lost.Length == 0, "deleted-pod-returns", () => string.Join(", ", lost));
    }

    public string DescribeRunning() => string.Join('\n', Running.Select(Describe));

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        world.Fail(exception as Violation ?? new Violation(RunResult.Crashed, $"{exception}"));

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    private static string Describe(OperationEntry entry) => $"operation {entry.Id}: {OperationJson.ToNode(entry.Stored).ToJsonString()}";

    private void CheckEnd(OperationEntry entry)
    {
        if (world.Trace.Prints) world.Note(Describe(entry));
        bool isDone = entry.Record.State == OperationState.Done;
        if (isDone) _done++;
        bool lacksRight = entry.Record.Lines.Contains(new OperationLine(LineKind.Error, SimAccounts.NotInRole));
        Violation.Unless(!lacksRight, "drainer-needs-no-more", () => Describe(entry));
        switch (entry.Record.Workflow)
        {
            case NodeDrain drain when isDone:
                Violation.Unless(!UidsOn(drain.Node).Intersect(_drainedPods[entry.Id]).Any(), "done-means-done", () => Describe(entry));
                break;
            case ClaimMove move when isDone:
                Violation.Unless(LocalStorage.NodeOf(VolumeOf(move.Claim)) == move.Node, "done-means-done", () => Describe(entry));
                break;
            case StandbyMove move when isDone:
                Violation.Unless(RecordOf(move.Claim).Primary == move.Node, "done-means-done", () => Describe(entry));
                break;
            case FileRollback rollback:
                foreach (RollbackGoal goal in rollback.Goals) CheckRollback(entry, goal);
                break;
            case ClaimMove { HasBegun: true } move when !HasOperation(move.Claim) && !MarkedByHand.Contains(move.Claim):
                Violation.Unless(VolumeMove.TargetOf(VolumeOf(move.Claim)) != move.Node, "no-claim-stays-held", () => Describe(entry));
                break;
        }
    }

    /// <summary>If only the objects have gone back, the volume's record must keep the warning <c>standby-rollback</c> alive.</summary>
    private void CheckRollback(OperationEntry entry, RollbackGoal goal)
    {
        StandbyRecord record = RecordOf(goal.Claim);
        bool hasSameFiles = record.Epoch == goal.Epoch;
        bool hasOtherProgram = _restoredImages.TryGetValue(entry.Id, out string? image) && image != DatabaseImage();
        bool isDone = entry.Record.State == OperationState.Done;
        Violation.Unless(!isDone || !(hasSameFiles || hasOtherProgram), "done-means-done", () => Describe(entry));

        // Such a fault takes only the volume's record back, while a real restore also takes back the objects.
        if (world.Replicas!.RecordsRestoredAt >= _firstSeen[entry.Id]) return;
        bool isHalfDone = _restoredImages.ContainsKey(entry.Id) && hasSameFiles && record.Change is null;
        Violation.Unless(!isHalfDone || record.PendingRollback is not null, "half-a-rollback-is-told", () => Describe(entry));
    }

    private string DatabaseImage() => world.Witness.View.All<Deployment>().Single().Value.Spec.Template.Spec.Containers[0].Image;

    private StandbyRecord RecordOf(string claim) => StandbyStorage.RecordOf(VolumeOf(claim))!;

    private Pod? FindPod(string name) => world.Witness.View.Find<Pod>(Applications.Space, name)?.Value;

    private string[] UidsOn(string node) => [.. world.Witness.View.PodsOn(node).Select(pod => pod.Uid)];

    private PersistentVolume VolumeOf(string claim) =>
        world.Witness.View.All<PersistentVolume>().Select(stored => stored.Value).Single(volume => volume.Spec.ClaimRef?.Name == claim);
}
