using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Subresources;

/// <summary>Reads and checks the question in an access review.</summary>
internal static class AccessQuestions
{
    public static Outcome<AccessRequest> Read(string kind, ResourceAttributes? resource, NonResourceAttributes? path)
    {
        if ((resource is null) == (path is null))
        {
            return Invalid(kind, "spec.resourceAttributes", "null",
                "exactly one of nonResourceAttributes or resourceAttributes must be specified");
        }
        if (path is not null) return AccessRequest.ForPath(path.Verb, path.Path.Length == 0 ? "/" : path.Path);
        return new AccessRequest(resource!.Verb, resource.Group, resource.Resource, resource.Subresource, resource.Namespace, resource.Name,
            FieldSelector: SelectorOf(resource.FieldSelector));
    }

    /// <param name="space">The namespace of a local review, whose caller may ask about no other. Empty for the whole cluster.</param>
    public static Outcome<AccessRequest> Read(string kind, SubjectAccessReviewSpec spec, string space)
    {
        if (spec.User.Length == 0 && spec.Groups.Count == 0)
        {
            return Invalid(kind, "spec.user", "\"\"", "at least one of user or group must be specified");
        }
        if (space.Length > 0 && spec.NonResourceAttributes is { } path)
        {
            return Invalid(kind, "spec.nonResourceAttributes", $"\"{path.Path}\"", "disallowed on this kind of request");
        }
        if (space.Length > 0 && spec.ResourceAttributes is { } resource && resource.Namespace != space)
        {
            return Invalid(kind, "spec.resourceAttributes.namespace", $"\"{resource.Namespace}\"", "must match metadata.namespace");
        }
        return Read(kind, spec.ResourceAttributes, spec.NonResourceAttributes);
    }

    /// <summary>Keeps only the requirements that name one value. Leaving one out never allows more.</summary>
    private static string SelectorOf(FieldSelectorAttributes? selector)
    {
        if (selector is null || selector.RawSelector.Length > 0) return selector?.RawSelector ?? "";
        return string.Join(',', selector.Requirements
            .Where(one => one is { Operator: FieldSelectorOperator.In, Values.Count: 1 })
            .Where(one => !(one.Key + one.Values[0]).AsSpan().ContainsAny(",=!\\"))
            .Select(one => $"{one.Key}={one.Values[0]}"));
    }

    private static StatusError Invalid(string kind, string field, string value, string why) =>
        StatusErrors.Invalid(kind, "authorization.k8s.io", "", CauseType.FieldValueInvalid, field, $"Invalid value: {value}: {why}");
}
