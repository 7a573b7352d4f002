using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Cel;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>A webhook's answer, or an error.</summary>
/// <param name="Error">Empty if there is an answer.</param>
public readonly record struct WebhookAnswer(ReadOnlyMemory<byte> Body, string Error = "");

/// <summary>
/// A request to a webhook about one write. Pure: the shell sends it, and <see cref="Settle"/>
/// applies the answer to the write.
/// </summary>
public sealed class WebhookOrder
{
    private readonly AdmissionCall _call;
    private readonly string _apiVersion, _uid;

    private WebhookOrder(AdmissionWebhook webhook, AdmissionCall call, KindDefinition kind, string apiVersion)
    {
        (Webhook, _call, _apiVersion) = (webhook, call, apiVersion);
        _uid = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"{call.Uid}/{call.WebhookOrders++}")).AsSpan(0, 16)).ToString();
        Change = webhook.Mutates ? new ObjectChange(call, kind, $"admission webhook \"{webhook.Name}\"") : null;
        JsonNode? shown = Change is null ? AdmissionRequests.ObjectOf(call, kind) : Change.Shown?.DeepClone();
        JsonObject request = HiveJson.ToNode(AdmissionRequests.Of(call, kind) with { Uid = _uid });
        if (Change is { IsUnstored: true } && call.HasGeneratedName) request.Remove("name");
        (request["object"], request["oldObject"]) = (shown, AdmissionRequests.OldObjectOf(call, kind));
        Body = HiveJson.WriteNode(new JsonObject { ["kind"] = "AdmissionReview", ["apiVersion"] = apiVersion, ["request"] = request });
    }

    public AdmissionWebhook Webhook { get; }

    /// <summary>Null for a validating webhook.</summary>
    public ObjectChange? Change { get; }

    /// <summary>The request as JSON.</summary>
    public ReadOnlyMemory<byte> Body { get; }

    /// <summary>True if the API server must review a controller's write, for a webhook or for a policy that asks the authorizer.</summary>
    public static bool IsNeeded(AdmissionCall call) => call.AwaitsRights || AdmissionWebhook.Mutating(call.Cluster)
        .Concat(AdmissionWebhook.Validating(call.Cluster))
        .Any(webhook => For(call, webhook, out Status? refused) is not null || refused is not null);

    /// <summary>
    /// Null if the webhook need not be called, or if the write is refused without calling it.
    /// </summary>
    public static WebhookOrder? For(AdmissionCall call, AdmissionWebhook webhook, out Status? refused)
    {
        refused = null;
        // Webhooks are not called for webhook configurations. Otherwise a webhook could prevent its own removal.
        if (call.IsShown || call.Kind.Group == "admissionregistration.k8s.io") return null;
        if (webhook.VersionFor(call) is not { } kind) return null;
        bool awaitsRights = call.Rights is null && webhook.Conditions.Any(condition => AuthorizerFunctions.AreUsedBy(condition.Program));
        if (webhook.Conditions.Count > 0 && !awaitsRights)
        {
            if (!AdmissionRequests.Meets(webhook.Conditions, new CelVariables(AdmissionRequests.Variables(call, kind)),
                new CelBudget(CelProgram.ObjectUnits), out string error))
            {
                return null;
            }
            if (error.Length > 0)
            {
                refused = webhook.Ignores ? null : AdmissionErrors.Forbidden(call, error);
                return null;
            }
        }
        if (call.DryRun && webhook.SideEffects is not (SideEffectClass.None or SideEffectClass.NoneOnDryRun))
        {
            refused = new Status
            {
                Outcome = "Failure",
                Code = 400,
                Reason = StatusReason.BadRequest,
                Message = $"admission webhook \"{webhook.Name}\" does not support dry run",
            };
            return null;
        }
        if (webhook.ReviewVersions.FirstOrDefault(version => version is "v1" or "v1beta1") is { } known)
        {
            return new WebhookOrder(webhook, call, kind, "admission.k8s.io/" + known);
        }
        refused = webhook.Ignores ? null : Failed(webhook, "webhook does not accept known AdmissionReview versions (v1, v1beta1)");
        return null;
    }

    /// <summary>
    /// Applies the answer. Null if the write may continue; the write then contains the changed
    /// object.
    /// </summary>
    public Status? Settle(WebhookAnswer answer)
    {
        string error = answer.Error.Length == 0 ? "" : $"failed to call webhook: {answer.Error}";
        AdmissionResponse? response = error.Length > 0 ? null : Read(answer.Body, out error);
        if (response is null) return Webhook.Ignores ? null : Failed(Webhook, error);
        _call.Warnings.AddRange(response.Warnings);
        foreach (var (name, value) in response.AuditAnnotations) _call.Annotations[$"{Webhook.Name}/{name}"] = value;
        if (!response.Allowed) return Denied(response.Status);
        return response.Patch.IsEmpty ? null : Patch(response.Patch.Memory);
    }

    private AdmissionResponse? Read(ReadOnlyMemory<byte> body, out string error)
    {
        const string Invalid = "received invalid webhook response: ";
        Decoded<AdmissionReview> read = HiveJson.Read<AdmissionReview>(body);
        AdmissionResponse? response = read.Ok ? read.Value.Response : null;
        bool strict = _apiVersion.EndsWith("/v1", StringComparison.Ordinal);
        error = !read.Ok ? $"failed to call webhook: {read.Error}"
            : response is null ? Invalid + "webhook response was absent"
            : strict && response.Uid != _uid ? $"{Invalid}expected response.uid=\"{_uid}\", got \"{response.Uid}\""
            : !Webhook.Mutates && !response.Patch.IsEmpty ? Invalid + "validating webhook may not return response.patch"
            : strict && !response.Patch.IsEmpty && response.PatchType is null ? Invalid
                + "webhook returned response.patch but not response.patchType"
            : !response.Patch.IsEmpty
                && (response.PatchType ?? PatchType.JSONPatch) != PatchType.JSONPatch ? $"unsupported patch type \"{response.PatchType}\""
            : "";
        return error.Length == 0 ? response : null;
    }

    private Status? Patch(ReadOnlyMemory<byte> patch)
    {
        if (Change?.Shown is not { } shown || _call.Body is not null)
        {
            return AdmissionErrors.Internal(
                $"admission webhook \"{Webhook.Name}\" attempted to modify the object, which is not supported for this operation");
        }
        PatchOutcome patched = JsonPatch.Apply(shown, patch);
        return patched.Ok ? Change.Take(patched.Value) : AdmissionErrors.Internal(patched.Error);
    }

    private Status Denied(Status? given)
    {
        string by = $"admission webhook \"{Webhook.Name}\" denied the request";
        string why = given is null ? "" : given.Message.Length > 0 ? given.Message : given.Reason;
        return (given ?? new Status()) with
        {
            Outcome = "Failure",
            Code = Math.Max(given?.Code ?? 0, 400),
            Message = why.Length > 0 ? $"{by}: {why}" : $"{by} without explanation",
        };
    }

    private static Status Failed(AdmissionWebhook webhook, string why) =>
        AdmissionErrors.Internal($"failed calling webhook \"{webhook.Name}\": {why}");
}
