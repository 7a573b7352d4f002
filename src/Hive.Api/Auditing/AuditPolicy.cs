using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Objects;
using Hive.Objects.Yaml;

namespace Hive.Api.Auditing;

/// <summary>
/// An audit policy in Kubernetes' format, <c>audit.k8s.io/v1 Policy</c>. The first matching rule
/// decides. Requests without a matching rule are not recorded.
/// </summary>
public sealed record AuditPolicy
{
    /// <summary>
    /// The default policy records the metadata of each change, each refused request and each read
    /// of a Secret. It leaves out frequent automatic requests: leases, events and reports of
    /// drones.
    /// </summary>
    public static readonly AuditPolicy Default = new()
    {
        Stages = AuditStages.ResponseComplete | AuditStages.Panic,
        RecordsRefusals = true,
        Rules =
        [
            new AuditRule
            {
                Level = AuditLevel.None,
                Resources = [new("", ["events"]), new("events.k8s.io", ["events"]), new("coordination.k8s.io", ["leases"])],
            },
            new AuditRule { Level = AuditLevel.None, UserGroups = [Caller.Nodes], Resources = [new("", ["*/status"])] },
            new AuditRule { Level = AuditLevel.Metadata, Resources = [new("", ["secrets"])] },
            new AuditRule { Level = AuditLevel.None, Verbs = ["get", "list", "watch", "head", "options"] },
            new AuditRule { Level = AuditLevel.Metadata },
        ],
    };

    public ImmutableArray<AuditRule> Rules { get; init; } = [];

    public AuditStages Stages { get; init; } = AuditStages.All;

    public bool OmitManagedFields { get; init; }

    /// <summary>True if refused requests are always recorded.</summary>
    public bool RecordsRefusals { get; private init; }

    /// <summary>Decides about a request to one of Hive's own routes. The higher level of its path and of what it reads counts.</summary>
    public AuditDecision Decide(Caller user, AccessRequest path, RouteAudit form, RouteSubject? subject)
    {
        if (form == RouteAudit.Reports && ReferenceEquals(this, Default) && user.IsIn(Caller.Nodes)) return new(AuditLevel.None, Stages);
        AccessRequest? read = form switch
        {
            RouteAudit.AsRead => subject?.Access,
            RouteAudit.AsSecrets => new("list", "", "secrets", "", "", ""),
            _ => null,
        };
        AuditDecision ofPath = Decide(user, path), ofRead = read is null ? ofPath : Decide(user, read);
        return ofRead.Level > ofPath.Level ? ofRead : ofPath;
    }

    public AuditDecision Decide(Caller user, AccessRequest request)
    {
        foreach (AuditRule rule in Rules)
        {
            if (rule.Matches(user, request))
            {
                return new AuditDecision(rule.Level, Stages & rule.Stages,
                    rule.OmitManagedFields ?? OmitManagedFields, rule.Names(request));
            }
        }
        return new AuditDecision(AuditLevel.None, Stages);
    }

    /// <summary>
    /// Reads a policy from YAML or JSON. Null if it is invalid; <paramref name="problem"/> then
    /// describes the error and its place.
    /// </summary>
    public static AuditPolicy? Parse(string text, out string problem) => Parse(new UserText(text, IsExact: true), out problem);

    /// <inheritdoc cref="Parse(string, out string)"/>
    public static AuditPolicy? Parse(UserText text, out string problem)
    {
        YamlDocuments read = YamlReader.Read(text, new YamlBounds(10_000, ObjectLimits.Depth, 1 << 20), most: 1, lettersAreText: true);
        problem = read.Error is { } wrong ? $"line {wrong.Line}: {wrong.Message}" : "";
        if (problem.Length > 0) return null;
        if (read.Documents is not [JsonObject document])
        {
            problem = "it is not an audit policy";
            return null;
        }
        var reader = new AuditPolicyReader();
        AuditPolicy policy = reader.Read(document);
        problem = reader.Problem ?? "";
        return reader.Problem is null ? policy : null;
    }
}

/// <summary>Resources of one API group.</summary>
/// <param name="Resources">Plural names. <c>pods/log</c> is one sub-resource, <c>pods/*</c> means
/// all of them, and <c>*/scale</c> one for all resources. Empty: all resources of the
/// group.</param>
/// <param name="ResourceNames">Names of objects. Empty: all.</param>
public readonly record struct AuditedResources(
    string Group, ImmutableArray<string> Resources, ImmutableArray<string> ResourceNames = default)
{
    public bool Matches(AccessRequest request)
    {
        if (Group != request.Group) return false;
        if (Resources.IsDefaultOrEmpty) return true;
        if (!ResourceNames.IsDefaultOrEmpty && !ResourceNames.Contains(request.Name, StringComparer.Ordinal)) return false;
        return Resources.Any(wanted => wanted == "*" || wanted == request.ResourcePath
            || (request.Subresource.Length > 0 && wanted == $"*/{request.Subresource}") || wanted == $"{request.Resource}/*");
    }

    public bool Names(AccessRequest request) =>
        Group == request.Group && !Resources.IsDefaultOrEmpty
            && Resources.Any(wanted => wanted == request.ResourcePath || wanted == $"{request.Resource}/*");
}

/// <summary>A rule of an audit policy. An empty list matches everything.</summary>
public sealed record AuditRule
{
    public required AuditLevel Level { get; init; }

    public ImmutableArray<string> Users { get; init; } = [];

    public ImmutableArray<string> UserGroups { get; init; } = [];

    public ImmutableArray<string> Verbs { get; init; } = [];

    public ImmutableArray<AuditedResources> Resources { get; init; } = [];

    /// <summary>Matching namespaces. The empty name stands for objects without a namespace.</summary>
    public ImmutableArray<string> Namespaces { get; init; } = [];

    /// <summary>Matching paths that are not resources. A star at the end matches any text.</summary>
    public ImmutableArray<string> NonResourceUrls { get; init; } = [];

    public AuditStages Stages { get; init; } = AuditStages.All;

    /// <summary>Null: use the policy's setting.</summary>
    public bool? OmitManagedFields { get; init; }

    public bool Matches(Caller user, AccessRequest request)
    {
        if (!Users.IsEmpty && !Users.Contains(user.Name, StringComparer.Ordinal)) return false;
        if (!UserGroups.IsEmpty && !UserGroups.Any(user.IsIn)) return false;
        if (!Verbs.IsEmpty && !Verbs.Contains(request.Verb, StringComparer.Ordinal)) return false;
        if (!Namespaces.IsEmpty || !Resources.IsEmpty)
        {
            return request.IsResource && (Namespaces.IsEmpty || Namespaces.Contains(request.Namespace, StringComparer.Ordinal))
                && (Resources.IsEmpty || Resources.Any(one => one.Matches(request)));
        }
        if (NonResourceUrls.IsEmpty) return true;
        return !request.IsResource && NonResourceUrls.Any(
            url => url == request.Path || (url.EndsWith('*') && request.Path.StartsWith(url[..^1], StringComparison.Ordinal)));
    }

    public bool Names(AccessRequest request) => request.IsResource && Resources.Any(one => one.Names(request));
}
