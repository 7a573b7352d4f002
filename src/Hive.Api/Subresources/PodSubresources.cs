using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Verbs;
using Hive.Api.Webhooks;
using Hive.Objects;

namespace Hive.Api.Subresources;

/// <summary>Binding and eviction of pods.</summary>
public sealed class PodSubresources(
    ObjectWriter writer, RequestReviews reviews, ObjectRemover remover, EvictionBudgets budgets, ApiLimits limits, TimeProvider time)
{
    private static readonly KindDefinition Pods = KindOf<Pod>.Definition;

    /// <summary>
    /// POST pods/NAME/binding, or bindings: assigns a pod without a node to a node. Also changes
    /// the node's epoch, so that the scheduler notices it.
    /// </summary>
    public async ValueTask<StatusError?> BindAsync(ResourceCall call)
    {
        if (!WriteOptions.Read(call.Request, "CreateOptions").TryGet(out WriteOptions? options, out StatusError? error)) return error;
        Outcome<Binding> body = await BodyDecoding.ReadAsync<Binding>(call.Request, TypeSchema.Of(typeof(Binding)), "v1",
            "Binding", options.Validation);
        if (!body.TryGet(out Binding? binding, out error)) return error;
        string name = call.Name.Length > 0 ? call.Name : binding.Metadata.Name;
        if (binding.Metadata.Name.Length > 0 && binding.Metadata.Name != name)
        {
            return StatusErrors.BadRequest($"the name of the object ({binding.Metadata.Name}) does not match the name on the URL ({name})");
        }
        if (binding.Target.Name.Length == 0 || binding.Target.Kind is not ("" or "Node"))
        {
            return StatusErrors.Invalid("Binding", "", name, CauseType.FieldValueRequired, "target.name",
                "Required value: a node must be named");
        }
        if (await reviews.CreateAsync(call, name, binding, options.DryRun) is { } denied) return denied;
        Outcome<WriteAnswer> written = await writer.UpdateAsync(
            Pods, call.Namespace, name, "binding", options.Of(call.Request) with { IsShown = true },
            current => Bind((Pod)current, binding), call.Cancellation);
        if (!written.TryGet(out _, out error)) return error;
        await ResponseWriting.WriteDocumentAsync(call.Request.Http, 201, StatusEncoding.SuccessDocument(null, 201), limits);
        return null;
    }

    private Outcome<HiveObject> Bind(Pod pod, Binding binding)
    {
        string name = pod.Metadata.Name;
        if (binding.Metadata.Uid.Length > 0 && binding.Metadata.Uid != pod.Metadata.Uid)
        {
            return StatusErrors.Conflict("pods/binding", "", name,
                $"the UID in the precondition ({binding.Metadata.Uid}) does not match the UID in record ({pod.Metadata.Uid})");
        }
        if (pod.Metadata.DeletionTimestamp is not null)
        {
            return StatusErrors.Conflict("pods/binding", "", name, $"pod {name} is being deleted, cannot be assigned to a host");
        }
        if (pod.Spec.NodeName.Length > 0)
        {
            return StatusErrors.Conflict("pods/binding", "", name, $"pod {name} is already assigned to node \"{pod.Spec.NodeName}\"");
        }
        var scheduled = new PodCondition
        {
            Type = PodConditionType.PodScheduled,
            Status = "True",
            LastTransitionTime = Time.From(time.GetUtcNow()),
        };
        return pod with
        {
            Spec = pod.Spec with { NodeName = binding.Target.Name },
            Status = pod.Status with
            {
                Conditions = [.. pod.Status.Conditions.Where(known => known.Type != scheduled.Type), scheduled],
                NominatedNodeName = "",
            },
        };
    }

    /// <summary>POST pods/NAME/eviction: deletes the pod if its disruption budget allows it.</summary>
    public async ValueTask<StatusError?> EvictAsync(ResourceCall call)
    {
        if (!WriteOptions.Read(call.Request, "CreateOptions").TryGet(out WriteOptions? options, out StatusError? error)) return error;
        // `kubectl drain` before 1.22 sends the older version.
        Outcome<Eviction> body = await BodyDecoding.ReadAsync<Eviction>(call.Request, TypeSchema.Of(typeof(Eviction)), "policy/v1",
            "Eviction", options.Validation, "policy/v1beta1");
        if (!body.TryGet(out Eviction? eviction, out error)) return error;
        if (eviction.Metadata.Name.Length > 0 && eviction.Metadata.Name != call.Name)
        {
            return StatusErrors.BadRequest($"name in URL does not match name in Eviction object: {eviction.Metadata.Name} != {call.Name}");
        }
        DeleteOptions delete = eviction.DeleteOptions ?? new DeleteOptions();
        if (options.DryRun) delete = delete with { DryRun = ["All"] };
        options = options with { DryRun = delete.DryRun.Count > 0 };
        if (await reviews.CreateAsync(call, call.Name, eviction, options.DryRun) is { } denied) return denied;
        if (await budgets.ReserveAsync(call.Namespace, call.Name, options.Of(call.Request), call.Cancellation) is { } blocked)
        {
            return blocked;
        }
        Outcome<DeleteAnswer> outcome = await remover.DeleteAsync(
            Pods, call.Namespace, call.Name, delete, WriteIntent.Delete(call.Request, delete) with { IsShown = true },
            pod => Evicted((Pod)pod), call.Cancellation);
        if (!outcome.TryGet(out _, out error)) return error;
        await ResponseWriting.WriteDocumentAsync(call.Request.Http, 201, StatusEncoding.SuccessDocument(null, 201), limits);
        return null;
    }

    /// <summary>A Job's failure policy reads this condition, so that a drain need not fail the Job.</summary>
    private Pod Evicted(Pod pod)
    {
        var disrupted = new PodCondition
        {
            Type = PodConditionType.DisruptionTarget,
            Status = ConditionStatus.True,
            Reason = "EvictionByEvictionAPI",
            Message = "Eviction API: evicting",
        };
        return pod with { Status = pod.Status with { Conditions = pod.Status.Conditions.With(disrupted, Time.From(time.GetUtcNow())) } };
    }
}
