using Hive.Api.Authentication;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Subresources;

/// <summary>
/// POST serviceaccounts/NAME/token: issues a token that expires. It is bound to the account and, if
/// requested, to a pod, a Secret or a node.
/// </summary>
public sealed class TokenSubresource(
    ObjectStorage storage, StoreClient store, ServiceAccountTokens tokens, RequestReviews reviews, Authorizer authorizer,
    ContentNegotiation negotiation, TimeProvider time)
{
    private const long ShortestSeconds = 600;
    private const long LongestSeconds = 365 * 24 * 3600;

    /// <summary>
    /// Maximum lifetime of a token for a drone. A drone renews the tokens of running pods every
    /// day, so it has one more day if this fails.
    /// </summary>
    private const long LongestForNodeSeconds = 48 * 3600;

    /// <summary>
    /// The lifetime that every pod requests by default. As in Kubernetes, such a token works for a
    /// year or until its pod is gone, because some programs read it only once.
    /// </summary>
    private const long StretchedSeconds = 3607;

    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!WriteOptions.Read(call.Request, "CreateOptions").TryGet(out WriteOptions? options, out error)) return error;
        Outcome<TokenRequest> body = await BodyDecoding.ReadAsync<TokenRequest>(
            call.Request, TypeSchema.Of(typeof(TokenRequest)), "authentication.k8s.io/v1", "TokenRequest", options.Validation);
        if (!body.TryGet(out TokenRequest? asked, out error)) return error;
        long seconds = asked.Spec.ExpirationSeconds ?? 3600;
        if (seconds < ShortestSeconds) return Invalid(call, "may not specify a duration less than 10 minutes", seconds);
        if (seconds > LongestSeconds) return Invalid(call, "may not specify a duration larger than a year", seconds);
        string node = call.Request.User.NodeName;
        if (node.Length > 0)
        {
            if (asked.Spec.BoundObjectRef is not { ApiVersion: "v1", Kind: "Pod", Name.Length: > 0 } own)
            {
                return Forbidden(call, "node requested token not bound to a pod");
            }
            if (own.Uid.Length == 0) return Forbidden(call, "node requested token with a pod binding without a uid");
            seconds = Math.Min(seconds, LongestForNodeSeconds);
        }
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(call.Cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out error)) return error;
        if (storage.Find<ServiceAccount>(at, call.Namespace, call.Name) is not { } account) return call.NotFound();
        if (asked.Metadata.Uid is { Length: > 0 } uid && uid != account.Value.Metadata.Uid)
        {
            return StatusErrors.Conflict("TokenRequest", "authentication.k8s.io", call.Name,
                $"the UID in the token request ({uid}) does not match the UID of the service account ({account.Value.Metadata.Uid})");
        }
        if (!FindBound(at, call, asked.Spec.BoundObjectRef).TryGet(out HiveObject? bound, out error)) return error;
        var pod = bound as Pod;
        var secret = bound as Secret;
        if (node.Length > 0 && pod?.Spec.NodeName != node)
        {
            return Forbidden(call, "node requested token bound to a pod scheduled on a different node");
        }
        if (node.Length > 0 && AudienceProblem(call, pod!, asked.Spec.Audiences, at) is { } problem) return Forbidden(call, problem);
        IReadOnlyList<string> audiences = asked.Spec.Audiences.Count > 0 ? asked.Spec.Audiences : tokens.Audiences;
        asked = asked with { Spec = asked.Spec with { ExpirationSeconds = seconds, Audiences = audiences } };
        if (await reviews.CreateAsync(call, call.Name, asked, options.DryRun) is { } refused) return refused;
        Node? host = pod is { Spec.NodeName.Length: > 0 } ? storage.Find<Node>(at, "", pod.Spec.NodeName)?.Value : bound as Node;
        DateTimeOffset now = time.GetUtcNow();
        bool isStretched = pod is not null && seconds == StretchedSeconds && audiences.All(tokens.Audiences.Contains);
        var claims = new TokenClaims(
            call.Namespace, call.Name, account.Value.Metadata.Uid, [.. audiences],
            now, now.AddSeconds(isStretched ? LongestSeconds : seconds),
            pod?.Metadata.Name ?? "", pod?.Metadata.Uid ?? "", pod?.Spec.NodeName ?? host?.Metadata.Name ?? "",
            SecretName: secret?.Metadata.Name ?? "", SecretUid: secret?.Metadata.Uid ?? "", NodeUid: host?.Metadata.Uid ?? "");
        // A token from a branch would be valid in the cluster itself.
        string token = call.Request.Copy is null ? tokens.Issue(claims) : "";
        TokenRequest answer = asked with
        {
            Metadata = new ObjectMeta
            {
                Name = call.Name,
                Namespace = call.Namespace,
                Uid = account.Value.Metadata.Uid,
                CreationTimestamp = Time.From(now),
            },
            Status = new TokenRequestStatus { Token = token, ExpirationTimestamp = Time.From(now.AddSeconds(seconds)) },
        };
        await negotiation.WriteAsync(call.Request, media with { Shape = ObjectShape.Full }, answer, 201);
        return null;
    }

    private string? AudienceProblem(ResourceCall call, Pod pod, IReadOnlyList<string> audiences, StoreSnapshot at)
    {
        if (audiences.Count > 1) return "node may only request 0 or 1 audiences";
        string audience = audiences.Count == 0 ? "" : audiences[0];
        Caller user = call.Request.User;
        bool isAllowed = TokenAudiences.Of(pod, new SnapshotReader(storage, at)).Contains(audience)
            || authorizer.Decide(user, new AccessRequest(TokenAudiences.Verb, "", audience, "", call.Namespace, call.Name)).Allowed;
        return isAllowed
            ? null
            : $"audience \"{audience}\" not found in pod spec volume, {user.Name} is not authorized to request tokens for this audience";
    }

    /// <summary>Null if the token is bound only to its account.</summary>
    private Outcome<HiveObject?> FindBound(StoreSnapshot at, ResourceCall call, BoundObjectReference? bound)
    {
        if (bound is null) return new Outcome<HiveObject?>((HiveObject?)null);
        KindDefinition? kind = bound.Kind switch
        {
            "Pod" => KindOf<Pod>.Definition,
            "Secret" => KindOf<Secret>.Definition,
            "Node" => KindOf<Node>.Definition,
            _ => null,
        };
        if (kind is null)
        {
            return StatusErrors.BadRequest(
                $"cannot bind token for serviceaccount \"{call.Name}\" to {bound.Kind}: only Pod, Secret and Node are supported");
        }
        string space = kind.Namespaced ? call.Namespace : "";
        if (storage.Find(at, kind, space, bound.Name) is not { } found) return StatusErrors.NotFound(kind.Plural, "", bound.Name);
        if (bound.Uid.Length > 0 && bound.Uid != found.Value.Metadata.Uid)
        {
            return StatusErrors.Conflict(kind.Plural, "", bound.Name,
                $"the UID in the bound object reference ({bound.Uid}) does not match the UID in record. The object might have been deleted and then recreated");
        }
        return found.Value is not Pod pod || pod.Spec.ServiceAccountName == call.Name
            ? new Outcome<HiveObject?>(found.Value)
            : StatusErrors.BadRequest(
                $"cannot bind token for serviceaccount \"{call.Name}\" to pod running with different serviceaccount name.");
    }

    private static StatusError Forbidden(ResourceCall call, string why) => StatusErrors.Forbidden("serviceaccounts", "", call.Name, why);

    private static StatusError Invalid(ResourceCall call, string why, long seconds) =>
        StatusErrors.Invalid("TokenRequest", "authentication.k8s.io", call.Name, CauseType.FieldValueInvalid, "spec.expirationSeconds",
            $"Invalid value: {seconds}: {why}");
}
