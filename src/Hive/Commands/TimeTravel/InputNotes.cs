using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Timeline;
using Hive.Transfer.Copying;
using Hive.Transfer.Reading;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// Names the Secrets, ConfigMaps and pushed images that have changed since a restored version was
/// rolled out. A rollback leaves them alone, because other workloads may use them too.
/// </summary>
internal sealed class InputNotes(CommandContext context, CopyPlan plan, CancellationToken cancellation)
{
    private static readonly string[] ContentFields = ["data", "binaryData"];

    public async Task PrintAsync(RollbackTarget target)
    {
        IEnumerable<SavedObject> workloads = plan.Steps
            .Where(step => step.Changes || plan.Choices.Named.Contains(step.Object.Key))
            .Select(step => step.Saved).OfType<SavedObject>()
            .Where(saved => saved.PodSpec is not null && !saved.IsRevision && target.Covers(saved));
        try
        {
            foreach (SavedObject workload in workloads) await PrintAsync(workload, target.Moment);
        }
        catch (RefusalException refusal)
        {
            // The rollback itself does not need the timeline.
            await Console.Error.WriteLineAsync($"Warning: changes of Secrets, ConfigMaps and images are unknown: {refusal.Message}");
        }
    }

    /// <summary>Names the workloads that may keep the values which the plan replaces, and returns them.</summary>
    public async Task<List<WaitTarget>> PrintReadersAsync()
    {
        var readers = new List<WaitTarget>();
        IEnumerable<CopyStep> inputs = plan.Steps
            .Where(step => step is { Action: CopyAction.Replace, Object.Type: "Secret" or "ConfigMap" });
        foreach (IGrouping<string, CopyStep> ofSpace in inputs.GroupBy(step => step.Object.Namespace))
        {
            HiveObject[] workloads = await ListUnchangedWorkloadsAsync(ofSpace.Key);
            foreach (CopyStep step in ofSpace)
            {
                IReadOnlyList<FieldChange> fields = FieldChanges.OfObject(step.Present!.Json, step.Next!);
                bool IsRead(Reference use) => (use.Kind.Kind, use.Name) == (step.Object.Kind, step.Object.Name) && fields.Any(use.Reads);
                foreach (HiveObject reader in workloads.Where(one => References.Of(WorkloadPods.TemplateOf(one)!.Spec).Any(IsRead)))
                {
                    Console.WriteLine($"! {step.Object.Title}: {SecretCommand.Describe(reader)}");
                    readers.Add(WaitTarget.Of(reader));
                }
            }
        }
        return readers;
    }

    private async Task<HiveObject[]> ListUnchangedWorkloadsAsync(string space)
    {
        bool GetsNewPods(HiveObject one) => plan.Changes.Any(step => step.Object.Uid == one.Metadata.Uid
            && !JsonNode.DeepEquals(step.Next?["spec"]?["template"], step.Present?.Spec["template"]));

        try
        {
            return [.. (await SecretCommand.ListWorkloadsAsync(new(context.Client, space, cancellation))).Where(one => !GetsNewPods(one))];
        }
        catch (RefusalException refusal)
        {
            await Console.Error.WriteLineAsync($"Warning: the readers of Secrets and ConfigMaps are unknown: {refusal.Message}");
            return [];
        }
    }

    private static PodSpec PodOf(SavedObject workload) => HiveJson.Read<PodSpec>(HiveJson.WriteNode(workload.PodSpec!)).Value!;

    private static IEnumerable<Input> InputsOf(SavedObject workload)
    {
        PodSpec pod = PodOf(workload);
        foreach (IGrouping<ObjectName, Reference> uses in References.Of(pod).GroupBy(use => use.NameIn(workload.Namespace)))
        {
            bool Reads(string path) => uses.Any(use => use.Reads(new FieldChange(path, null, null)));
            yield return new Input(uses.Key, $"{uses.Key}", Reads);
        }
        foreach (string image in PodSpecs.ImagesOf(pod))
        {
            if (PushedImages.RecordName(image) is not { } record) continue;
            ObjectName name = PastWrite.NameOf(KindOf<PushedImage>.Definition, "", record);
            yield return new Input(name, image, path => path.StartsWith(".spec.digests", StringComparison.Ordinal));
        }
    }

    private static bool HaveSameContent(JsonObject one, JsonObject other) =>
        ContentFields.All(field => JsonNode.DeepEquals(one[field], other[field]))
        && JsonNode.DeepEquals(one["spec"]?["digests"], other["spec"]?["digests"]);

    private async Task PrintAsync(SavedObject workload, Moment moment)
    {
        if (!KindCatalog.BuiltIn.TryFindKind(workload.ApiVersion, workload.Kind, out KindDefinition? kind)) return;
        ObjectName name = PastWrite.NameOf(kind, workload.Namespace, workload.Name);
        PastWrite[] versions = await PastWrite.ReadAsync(context, name, cancellation);
        long rolledOut = versions.FirstOrDefault(write => !write.IsScaling && !write.IsAfter(moment))?.Revision ?? 0;
        bool canRestart = workload.Kind is "Deployment" or "StatefulSet" or "DaemonSet";
        string restart = canRestart ? $" && {ShellCommand.Of($"hive restart {Undo.WordsOf(name)}")}" : "";
        foreach (Input input in InputsOf(workload).Where(one => !IsRestored(one.Name)))
        {
            PastWrite? change = await FindChangeAsync(input, rolledOut, moment);
            if (change is null) continue;
            string deed = change.Type == EntryType.Deleted ? "deleted" : "changed";
            string time = MomentText.Show(change.Time, seconds: true);
            var undo = new Undo(input.Name, change.Revision - 1);
            await Console.Error.WriteLineAsync(
                $"Warning: {input.Title} does not go back. {change.User} {deed} it at {time}, after that version of {name} started. "
                + $"To take that back too: {undo.Command}{restart}");
        }
    }

    private bool IsRestored(ObjectName name) => plan.Steps.Any(step => step.Saved is { } saved
        && (saved.Kind, saved.Namespace, saved.Name) == (name.Kind, name.Namespace, name.Name));

    /// <summary>Returns null if the input has the content that the version ran with.</summary>
    private async Task<PastWrite?> FindChangeAsync(Input input, long rolledOut, Moment moment)
    {
        PastWrite[] writes = await PastWrite.ReadAsync(context, input.Name, cancellation);
        PastWrite[] changes = [.. writes.Where(write => write.Revision > rolledOut && input.IsChangedBy(write))];
        // A push or a new value comes just before the restart that the rollback takes back.
        PastWrite? change = changes.FirstOrDefault(write => !write.IsAfter(moment)) ?? changes.LastOrDefault();
        if (change is null) return null;
        SavedObject? before = await change.ReadBeforeAsync(context, cancellation);
        ApiAnswer now = await context.Client.GetAsync(input.Name.Path, cancellation);
        bool isBack = before is not null && now is { Ok: true, Body: { } present } && HaveSameContent(before.Json, present);
        return isBack ? null : change;
    }

    /// <param name="Reads">True for the path of a field that the workload uses.</param>
    private sealed record Input(ObjectName Name, string Title, Func<string, bool> Reads)
    {
        public bool IsChangedBy(PastWrite write) =>
            write.Type == EntryType.Deleted || (write.Type == EntryType.Changed && write.Fields.Any(Reads));
    }
}
