using System.Collections.Immutable;
using Hive.Admission;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;

namespace Hive.Api.Callers;

/// <summary>The user who sends a request.</summary>
/// <param name="Extra">Additional data from the credentials, such as the pod and node of a pod's
/// token.</param>
public sealed record Caller(
    string Name, ImmutableArray<string> Groups, string Uid = "", ImmutableArray<(string Key, string Value)> Extra = default)
{
    public const string Masters = CertificateNames.Masters;
    public const string Queens = CertificateNames.Queens;
    public const string Nodes = CertificateNames.Nodes;
    public const string Authenticated = "system:authenticated";
    public const string Unauthenticated = "system:unauthenticated";
    public const string Bootstrappers = "system:bootstrappers";

    /// <summary>Group of join tokens that allow a machine to become a queen.</summary>
    public const string QueenBootstrappers = "system:bootstrappers:hive:queens";

    /// <summary>A caller without credentials.</summary>
    public static readonly Caller Anonymous = new("system:anonymous", [Unauthenticated]);

    /// <summary>The credential with which the caller has authenticated. Null if nothing can revoke it.</summary>
    public Credential? Credential { get; init; }

    /// <summary><see cref="Extra"/> in the form of Kubernetes' documents.</summary>
    public OrdinalMap<IReadOnlyList<string>> ExtraByKey() => OrdinalMap.FromPairs((Extra.IsDefault ? [] : Extra)
        .GroupBy(fact => fact.Key, StringComparer.Ordinal)
        .Select(facts => new KeyValuePair<string, IReadOnlyList<string>>(facts.Key, [.. facts.Select(fact => fact.Value)])));

    public bool IsIn(string group) => Groups.Contains(group, StringComparer.Ordinal);

    public bool IsAuthenticated => IsIn(Authenticated);

    /// <summary>If the caller is a drone, the name of its node. Otherwise empty.</summary>
    public string NodeName => IsIn(Nodes) ? CertificateNames.NodeOf(Name) : "";

    /// <summary>True for administrators and queens, who may do everything.</summary>
    public bool IsSuperuser => IsIn(Masters) || IsIn(Queens);

    /// <summary>True for superusers, drones, and the service accounts of kube-system.</summary>
    public bool IsSystem => IsSuperuser || NodeName.Length > 0 || IsIn("system:serviceaccounts:kube-system");

    /// <inheritdoc cref="TenantOf"/>
    public string Tenant => TenantOf(Name);

    /// <summary>The owner of a share. All service accounts of a namespace have one, because its editors can make any number.</summary>
    public static string TenantOf(string user) =>
        user.StartsWith("system:serviceaccount:", StringComparison.Ordinal) ? user[..user.LastIndexOf(':')] : user;

    public static Caller Of(DelegatedUser user) =>
        new(user.Name, [.. user.Groups], user.Uid, [.. user.Extra.Select(fact => (fact.Key, fact.Value))]);

    /// <summary>The caller in the form in which an operation stores it.</summary>
    public DelegatedUser AsDelegated() =>
        new(Name, [.. Groups], Uid, [.. (Extra.IsDefault ? [] : Extra).Select(fact => new UserExtra(fact.Key, fact.Value))]);

    /// <summary>The caller in the form that admission rules use.</summary>
    public Writer AsWriter() => new CallerAsWriter(this);
}

/// <summary>A caller of the API server, for admission rules.</summary>
public sealed record CallerAsWriter(Caller Caller) : Writer(Caller.Name, Caller.Groups, Caller.Uid, Caller.NodeName)
{
    public override OrdinalMap<IReadOnlyList<string>> Extra => Caller.ExtraByKey();
}
