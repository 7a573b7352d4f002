using Hive.Objects;

namespace Hive.Admission;

/// <summary>Tells which versions of an object webhooks and policies look at. A shell converts to them beforehand where only a conversion webhook can.</summary>
public static class WantedVersions
{
    /// <summary>Versions other than that of the request.</summary>
    public static IReadOnlyList<KindDefinition> Of(AdmissionCall call) =>
        [.. All(call).Where(kind => kind.ApiVersion != call.Kind.ApiVersion).DistinctBy(kind => kind.ApiVersion)];

    /// <summary>One for each webhook and policy that is about the request.</summary>
    internal static IEnumerable<KindDefinition> All(AdmissionCall call) =>
        AdmissionWebhook.Mutating(call.Cluster).Concat(AdmissionWebhook.Validating(call.Cluster))
            .Select(webhook => webhook.VersionFor(call)).OfType<KindDefinition>()
            .Concat(AdmissionPolicies.VersionsFor(call))
            .Concat(MutatingPolicies.For(call).Select(invocation => invocation.Version));
}
