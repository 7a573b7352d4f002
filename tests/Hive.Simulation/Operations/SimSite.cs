using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Features.Operations;
using Hive.Objects;
using Hive.Operations;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Queens;
using Hive.Store;
using Hive.Transfer;
using Hive.Transfer.Operations;

namespace Hive.Simulation.Operations;

/// <summary>Answers and acts for one operation in one term, through the API server's write path.</summary>
internal sealed class SimSite(PodsWorld world, OperationLeaders leaders, OperationCreator creator, Term term) : IOperationSite
{
    private static readonly KindDefinition Pods = KindOf<Pod>.Definition;

    private readonly ApiServer _api = world.Api;
    private readonly WriteIntent _intent = ApiServer.InTerm(term);

    public async Task<object> AnswerAsync(Question question, CancellationToken cancellation)
    {
        StoreSnapshot at = await AdmitAsync();
        if (creator.User.Name == SimAccounts.Drainer.User.Name && question is not Question.PodsOfNode)
        {
            throw new OperationRefusal(SimAccounts.NotInRole) { Code = OperationRefusal.Forbidden };
        }
        switch (question)
        {
            case Question.OneObject one:
                return Get(at, one.Kind, one.Namespace, one.Name);
            case Question.AllObjects all:
                return _api.Storage.Scan(at, all.Kind, all.Namespace).ToArray();
            case Question.PodsOfNode pods:
                return _api.Storage.Scan<Pod>(at, "").Where(pod => pod.Spec.NodeName == pods.Node).ToArray<HiveObject>();
            case Question.FormerPod past:
                return Get(KeyValueStore.AsOf(at, new Revision(past.Revision))!.Snapshot(), Pods, past.Namespace, past.Name);
            case Question.TrialCreation trial:
                Pod tried = ObjectText.Read<Pod>(trial.Json);
                return Demand(await _api.Writer.CreateAsync(Pods, tried, _intent with { DryRun = true }, default));
            case Question.OneFolder folder:
                return await leaders.Folders.DescribeAsync(folder.Name, folder.Node, cancellation);
            case Question.Replica replica:
                await leaders.Folders.DescribeAsync(replica.Folder, replica.Node, cancellation);
                return new NodeReplica(world.Names.HolderOf(replica.Node)?.Process?.Standby?.Find(replica.Folder)?.Replica.Report);
            default:
                throw new NotSupportedException($"{question} is not simulated");
        }
    }

    public async Task RunAsync(Step step, IReporter reporter, CancellationToken cancellation)
    {
        leaders.Checker.Asked(creator, step);
        leaders.PassStep();
        await AdmitAsync();
        world.Note($"term {term} begins to {step.Subject}");
        await (step switch
        {
            Step.Patch patch => PatchAsync(patch),
            Step.Create create => CreateAsync(create.Value),
            Step.Delete delete => DeleteAsync((Pod)delete.Value),
            Step.Evict evict => EvictAsync(evict.Pod),
            Step.CopyFolder copy => leaders.Folders.CopyAsync(copy, cancellation),
            Step.RemoveFolder remove => leaders.Folders.RemoveAsync(remove.Folder, remove.Node, cancellation),
            Step.RestoreObjects => RestoreObjectsAsync(),
            _ => throw new NotSupportedException($"{step.Subject} is not simulated"),
        });
        leaders.PassStep();
    }

    public void Dispose()
    {
        // The site has no connection.
    }

    private static OperationRefusal RefusalOf(StatusError error) => new(error.Message) { Code = error.Code };

    private static T Demand<T>(Outcome<T> outcome) => outcome.TryGet(out T? value, out StatusError? error) ? value : throw RefusalOf(error);

    private static DeleteOptions Only(Pod pod) => new() { Preconditions = new() { Uid = pod.Metadata.Uid } };

    private async Task<StoreSnapshot> AdmitAsync()
    {
        StoreSnapshot at = Demand(await _api.Store.FreshAsync(CancellationToken.None));
        if (world.Log.Term != term) throw new OperationRefusal("this queen no longer leads") { Code = OperationRefusal.Unavailable };
        bool isForbidden = leaders.Accounts.LacksRole(creator);
        return isForbidden ? throw new OperationRefusal("the role is withdrawn") { Code = OperationRefusal.Forbidden } : at;
    }

    private HiveObject Get(StoreSnapshot at, KindDefinition kind, string space, string name) =>
        _api.Storage.Find(at, kind, space, name)?.Value ?? throw RefusalOf(StatusErrors.NotFound(kind.Plural, "", name));

    private async Task PatchAsync(Step.Patch step)
    {
        Outcome<HiveObject> Merge(HiveObject current)
        {
            PatchOutcome merged = MergePatch.Apply(HiveJson.ToNode(current), HiveJson.WriteNode(step.Merge));
            return (HiveObject)HiveJson.Read(step.Kind.Schema, HiveJson.WriteNode(merged.Value!)).Value!;
        }
        Demand(await _api.Writer.UpdateAsync(step.Kind, step.Namespace, step.Name, "", _intent, Merge, default));
    }

    private async Task RestoreObjectsAsync()
    {
        long[] rollbacks = [.. leaders.Checker.Running.Where(IsRestoringObjects).Select(entry => entry.Id)];
        string refusal = await leaders.RestoreObjects!();
        if (refusal.Length > 0) throw new OperationRefusal(refusal);
        if (rollbacks is [var only]) leaders.Checker.NoteRestoredObjects(only);
    }

    private static bool IsRestoringObjects(OperationEntry entry) =>
        entry.Record.Workflow is FileRollback { Objects: not null, Phase: RollbackPhase.Objects };

    private async Task CreateAsync(HiveObject pod) => Demand(await _api.Writer.CreateAsync(Pods, pod, _intent, default));

    private async Task DeleteAsync(Pod pod)
    {
        leaders.Checker.Deletes(pod);
        StatusError? error = (await _api.Remover.DeleteAsync(Pods, pod.Namespace, pod.Name, Only(pod), _intent, default)).Error;
        if (error is { Code: not (OperationRefusal.NotFound or OperationRefusal.Conflict) }) throw RefusalOf(error);
    }

    private async Task EvictAsync(Pod pod)
    {
        if (await _api.Budgets.ReserveAsync(pod.Namespace, pod.Name, _intent, default) is { } refusal) throw RefusalOf(refusal);
        leaders.Checker.Evicts(pod);
        Demand(await _api.Remover.DeleteAsync(Pods, pod.Namespace, pod.Name, Only(pod), _intent, default));
    }
}
