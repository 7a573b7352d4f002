using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;
using Hive.Operations.Verdicts;
using Hive.Primitives;
using Hive.Transfer.Copying;
using Hive.Transfer.Reading;
using Hive.Transfer.Verdicts;
using Hive.Transfer.Volumes;

namespace Hive.Transfer.Operations;

/// <summary>Asks and acts through the API server. So each step has its user's present rights, passes admission, and is audited.</summary>
internal sealed class ApiSite(KubernetesClient client) : IOperationSite
{
    /// <summary>An archive without entries is only its end mark.</summary>
    private const int EmptyArchiveBytes = 1024;

    /// <summary>Null if the operation reads no backup. The site disposes it.</summary>
    public IBackupSteps? Backups { get; init; }

    /// <summary>The plan for <see cref="Step.RestoreObjects"/>.</summary>
    public CopyPlan? Plan { get; init; }

    /// <summary>The archive for <see cref="FileOrigin.Upload"/>, and a callback for the bytes so far.</summary>
    public (Stream Archive, Action<long>? Sent)? Upload { get; init; }

    /// <summary>True if the site disposes its client.</summary>
    public bool OwnsClient { get; init; }

    private IBackupSteps Repository => Backups ?? throw new OperationRefusal("this machine reads no backups");

    public async Task<object> AnswerAsync(Question question, CancellationToken cancellation)
    {
        async Task<JsonObject> GetAsync(string path) => VolumeObjects.Demand(await client.GetAsync(path, cancellation));

        switch (question)
        {
            case Question.OneObject one:
                return Read(one.Kind, await GetAsync(VolumeObjects.PathOf(one.Kind, one.Namespace, one.Name)));
            case Question.AllObjects all:
                return ReadItems(all.Kind, await GetAsync(VolumeObjects.PathOf(all.Kind, all.Namespace)));
            case Question.PodsOfNode pods:
                return ReadItems(KindOf<Pod>.Definition, await GetAsync(VolumeObjects.PathOfPodsOn(pods.Node)));
            case Question.FormerPod past:
                string now = VolumeObjects.PathOf<Pod>(past.Namespace, past.Name);
                ApiAnswer then = await client.Below($"/history/{past.Revision}").GetAsync(now, cancellation);
                return Read(KindOf<Pod>.Definition, VolumeObjects.Demand(then));
            case Question.TrialCreation trial:
                string dryRun = VolumeObjects.PathOf(trial.Kind, trial.Namespace) + "?dryRun=All";
                return VolumeObjects.Demand(await client.CreateAsync(dryRun, DeepJson.Parse(trial.Json)!.AsObject(), cancellation));
            case Question.OneFolder folder:
                return await new NodeFolder(client, folder.Node, folder.Name).DescribeAsync(cancellation);
            case Question.Replica replica:
                return await new NodeFolder(client, replica.Node, replica.Folder).AskForReplicaAsync(cancellation);
            default:
                throw Invariant.Fail($"no answer to {question}");
        }
    }

    public Task RunAsync(Step step, IReporter reporter, CancellationToken cancellation) => step switch
    {
        Step.Patch patch => PatchAsync(patch, cancellation),
        Step.Create create => CreateAsync(create.Value, cancellation),
        Step.Delete delete => new VolumeObjects(client, cancellation).DeleteAsync(delete.Value, delete.AtOnce),
        Step.Evict evict => EvictAsync(evict.Pod, cancellation),
        Step.CopyFolder copy => new FolderCopy(client, copy, reporter, cancellation).RunAsync(),
        Step.FillFolder fill => FillAsync(fill, reporter, cancellation),
        Step.RemoveFolder remove => new NodeFolder(client, remove.Node, remove.Folder).RemoveAsync(cancellation),
        Step.OpenBackup open => Repository.OpenAsync(open.Backup, cancellation),
        Step.RestoreImages images => Repository.RestoreImagesAsync(images, reporter, cancellation),
        Step.RestoreObjects => RestoreObjectsAsync(reporter, cancellation),
        Step.LoadClaims claims => Repository.LoadClaimsAsync(claims, reporter, cancellation),
        Step.AwaitVerdict verdict => AwaitVerdictAsync(verdict, reporter, cancellation),
        _ => throw Invariant.Fail($"no way to {step.Subject}"),
    };

    public void Dispose()
    {
        Backups?.Dispose();
        if (OwnsClient) client.Dispose();
    }

    private static HiveObject Read(KindDefinition kind, JsonObject json) =>
        HiveJson.Read(kind.Schema, HiveJson.WriteNode(json)).Value as HiveObject
            ?? throw new OperationRefusal("the server's answer cannot be read");

    private static HiveObject[] ReadItems(KindDefinition kind, JsonObject list) =>
        [.. list.Items("items").Select(item => Read(kind, item))];

    private async Task PatchAsync(Step.Patch patch, CancellationToken cancellation)
    {
        string path = VolumeObjects.PathOf(patch.Kind, patch.Namespace, patch.Name);
        VolumeObjects.Demand(await client.PatchAsync(path, patch.Merge, KubernetesClient.MergePatch, cancellation));
    }

    private async Task CreateAsync(HiveObject value, CancellationToken cancellation)
    {
        string path = VolumeObjects.PathOf(KindCatalog.BuiltIn.Of(value), value.Namespace);
        VolumeObjects.Demand(await client.CreateAsync(path, HiveJson.ToNode(value), cancellation));
    }

    private async Task EvictAsync(Pod pod, CancellationToken cancellation)
    {
        var eviction = new Eviction
        {
            Metadata = new() { Namespace = pod.Namespace, Name = pod.Name },

            // A StatefulSet may have made a pod of this name on another node meanwhile.
            DeleteOptions = new() { Preconditions = new() { Uid = pod.Metadata.Uid } },
        };
        string path = VolumeObjects.PathOf<Pod>(pod.Namespace, pod.Name) + "/eviction";
        ApiAnswer answer = await client.CreateAsync(path, HiveJson.ToNode(eviction), cancellation);
        if (answer.Code == OperationRefusal.TooManyRequests && answer.Body?["details"].Items("causes").FirstOrDefault() is { } cause)
        {
            throw new OperationRefusal($"{cause["message"]}") { Code = answer.Code };
        }
        VolumeObjects.Demand(answer);
    }

    private async Task FillAsync(Step.FillFolder step, IReporter reporter, CancellationToken cancellation)
    {
        var folder = new NodeFolder(client, step.Node, step.Folder);
        Task SendAsync(Stream archive, CancellationToken stop) => folder.FillAsync(archive, "", Upload?.Sent, stop);
        try
        {
            await (step.Source.Origin switch
            {
                FileOrigin.Backup => Repository.ReadAsync(step, SendAsync, reporter, cancellation),
                FileOrigin.Upload => SendAsync(Upload?.Archive ?? throw new OperationRefusal("no archive was given"), cancellation),
                FileOrigin.Nothing or _ => SendAsync(new MemoryStream(new byte[EmptyArchiveBytes]), cancellation),
            });
        }
        catch (VolumeFailure failure) when (failure.Code == OperationRefusal.Conflict || step.Source.Origin == FileOrigin.Upload)
        {
            // Another attempt would take the folder from the rival, or find the stream used up.
            throw new OperationRefusal(failure.Message);
        }
    }

    private async Task RestoreObjectsAsync(IReporter reporter, CancellationToken cancellation)
    {
        CopyPlan plan = Plan ?? throw new OperationRefusal("the plan of the objects cannot be read");
        IReadOnlyList<CopyResult> results;
        try
        {
            results = await ObjectCopier.RunAsync(client, plan, new CopyOptions { Waiting = reporter.Say }, cancellation);
        }
        catch (ReadFailure failure)
        {
            throw new OperationRefusal(failure.Message);
        }
        int missing = plan.Choices.IsUndo ? CopyReport.TellUndo(plan, results, reporter) : CopyReport.TellRestore(results, reporter);
        if (missing == 0) return;
        throw new OperationRefusal($"objects that were not restored: {missing}. Remove the cause, and run this command again");
    }

    private async Task AwaitVerdictAsync(Step.AwaitVerdict step, IReporter reporter, CancellationToken cancellation)
    {
        var survey = new RolloutSurvey(client, WaitGoal.Ready, reporter, cancellation);
        var verdict = new WaitVerdict(step.Timeout, WaitVerdict.UsualSettle);
        try
        {
            IReadOnlyList<RolloutState> failures = await survey.AwaitAsync([.. step.Pods.Select(WaitTarget.Of)], verdict);
            if (failures is [var first, ..]) throw new OperationRefusal($"{first.Target}: {first.Text}");
        }
        catch (RefusalException refusal)
        {
            throw new OperationRefusal(refusal.Message);
        }
    }
}
