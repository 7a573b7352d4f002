using Hive.Api.Authentication;
using Hive.Api.Authorization;
using Hive.Api.Authorization.Rbac;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;

namespace Hive.Api.Subresources;

/// <summary>
/// Review objects, which are answered at once and not stored: access reviews, self-subject reviews
/// and token reviews.
/// </summary>
public sealed class Reviews(
    Authorizer authorizer, Published<AccessPolicy> policy, Authenticator authenticator, ContentNegotiation negotiation, TimeProvider time)
{
    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!WriteOptions.Read(call.Request, "CreateOptions").TryGet(out WriteOptions? options, out error)) return error;
        Outcome<HiveObject> body = await BodyDecoding.ReadAsync<HiveObject>(call.Request, call.Kind.Schema, call.Kind.ApiVersion,
            call.Kind.Kind, options.Validation);
        if (!body.TryGet(out HiveObject? asked, out error)) return error;
        Outcome<HiveObject> judged = asked is TokenReview review ? await ReviewAsync(call, review) : Answer(call, asked);
        if (!judged.TryGet(out HiveObject? answer, out error)) return error;
        HiveObject stamped = answer with { Metadata = answer.Metadata with { CreationTimestamp = Time.From(time.GetUtcNow()) } };
        await negotiation.WriteAsync(call.Request, media, stamped, 201);
        return null;
    }

    private Outcome<HiveObject> Answer(ResourceCall call, HiveObject asked)
    {
        Caller user = call.Request.User;
        switch (asked)
        {
            case SelfSubjectAccessReview review:
                return Judge(user, AccessQuestions.Read(call.Kind.Kind, review.Spec.ResourceAttributes, review.Spec.NonResourceAttributes),
                    status => review with { Status = status });
            case SubjectAccessReview review:
                return Judge(Subject(review.Spec), AccessQuestions.Read(call.Kind.Kind, review.Spec, ""),
                    status => review with { Status = status });
            case LocalSubjectAccessReview or SelfSubjectRulesReview when SpaceOf(call, asked).Length == 0:
                return StatusErrors.BadRequest("no namespace on request");
            case LocalSubjectAccessReview review:
                return Judge(Subject(review.Spec), AccessQuestions.Read(call.Kind.Kind, review.Spec, call.Namespace),
                    status => review with { Status = status });
            case SelfSubjectRulesReview review:
                return review with { Status = Rules(user, review.Spec.Namespace) };
            case SelfSubjectReview review:
                return review with { Status = new SelfSubjectReviewStatus { UserInfo = Shown(user) } };
            default:
                return StatusErrors.MethodNotAllowed;
        }
    }

    private async ValueTask<Outcome<HiveObject>> ReviewAsync(ResourceCall call, TokenReview review)
    {
        if (review.Spec.Token.Length == 0) return StatusErrors.BadRequest("token is required for TokenReview in authentication");
        Outcome<Caller> owner = await authenticator.ByTokenAsync(review.Spec.Token, call.Cancellation, review.Spec.Audiences);
        if (!owner.TryGet(out Caller? known, out StatusError? error))
        {
            return error.Code == 401
                ? review with
                {
                    Status = new TokenReviewStatus
                    {
                        Error =
                        error.Message == StatusErrors.Unauthorized.Message ? "invalid bearer token" : error.Message
                    },
                }
                : error;
        }
        return review with
        {
            Status = new TokenReviewStatus
            {
                Authenticated = true,
                User = Shown(known),
                Audiences = authenticator.AudiencesOf(review.Spec.Token, review.Spec.Audiences),
            },
        };
    }

    private static string SpaceOf(ResourceCall call, HiveObject asked) =>
        (asked as SelfSubjectRulesReview)?.Spec.Namespace ?? call.Namespace;

    private Outcome<HiveObject> Judge(Caller user, Outcome<AccessRequest> question, Func<SubjectAccessReviewStatus, HiveObject> answer)
    {
        if (!question.TryGet(out AccessRequest? request, out StatusError? error)) return error;
        AccessVerdict verdict = authorizer.Decide(user, request);
        return answer(new SubjectAccessReviewStatus { Allowed = verdict.Allowed, Reason = verdict.Why });
    }

    private static Caller Subject(SubjectAccessReviewSpec spec) => new(spec.User, [.. spec.Groups], spec.Uid);

    private SubjectRulesReviewStatus Rules(Caller user, string space)
    {
        IReadOnlyList<PolicyRule> rules = policy.Current.RulesFor(user, space);
        if (user.IsSuperuser)
        {
            rules = [new() { Verbs = ["*"], ApiGroups = ["*"], Resources = ["*"] }, new()
            {
                Verbs = ["*"],
                NonResourceURLs = ["*"],
            }, .. rules];
        }
        return new SubjectRulesReviewStatus
        {
            ResourceRules =
            [
                .. rules.Where(rule => rule.Resources.Count > 0)
                    .Select(rule => new ResourceRule
                    {
                        Verbs = rule.Verbs,
                        ApiGroups = rule.ApiGroups,
                        Resources = rule.Resources,
                        ResourceNames = rule.ResourceNames,
                    }),
            ],
            NonResourceRules = [.. rules.Where(rule => rule.NonResourceURLs.Count > 0)
                .Select(rule => new NonResourceRule { Verbs = rule.Verbs, NonResourceURLs = rule.NonResourceURLs })],
            // A drone's additional permissions depend on its pods and cannot be listed.
            Incomplete = user.NodeName.Length > 0,
        };
    }

    private static UserInfo Shown(Caller user) => new()
    {
        Username = user.Name,
        Uid = user.Uid,
        Groups = user.Groups,
        Extra = user.ExtraByKey(),
    };
}
