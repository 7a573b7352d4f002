namespace Hive.Objects.Contracts;

/// <summary>
/// Parts of messages by which rules decide. Kubernetes gives these cases no reason of their own, so
/// writer and reader share the words. Stored events and earlier releases have them too; do not change them.
/// </summary>
public static class MessageParts
{
    public const string ExceededQuota = "exceeded quota", FailedQuota = "failed quota";

    /// <summary>Stands between a refused object and the reason.</summary>
    public const string Forbidden = " is forbidden: ";

    public const string PodSecurity = "PodSecurity";

    /// <summary>In the answer 401 to a drone whose certificate a removal has voided.</summary>
    public const string NodeRemoved = "was removed from the cluster";

    /// <summary>An autoscaler needs a resource request that a container lacks.</summary>
    public const string MissingRequest = "missing request";

    /// <summary>The HTTP status follows.</summary>
    public const string ProbeStatus = "HTTP probe failed with statuscode: ";

    /// <summary>Starts the refusal of an object for which this quota has no room.</summary>
    public static string Exceeded(string quota) => $"{ExceededQuota}: {quota},";

    /// <summary>Starts the refusal of an object that does not state what this quota counts.</summary>
    public static string Failed(string quota) => $"{FailedQuota}: {quota}:";

    /// <summary>In a refusal by a quota. The amount follows.</summary>
    public static string AmountOf(string resource) => $"{resource}=";

    /// <summary>In the message of a container that waits for its next pull. The last error follows.</summary>
    public static string LastPull(string reason) => $"{reason}: ";

    /// <summary>Begins the message of a container that waits for the image of a volume.</summary>
    public static string VolumeImage(string volume) => $"the image of volume {volume}: ";

    /// <summary>In a refusal by a LimitRange.</summary>
    public static string Per(string limitType) => $"per {limitType}";

    /// <summary>Starts the event about a probe's result.</summary>
    /// <param name="kind">Liveness, Readiness or Startup.</param>
    public static string Probe(string kind) => $"{kind} probe";

    /// <summary>In the event about a container that is stopped because of a probe.</summary>
    public static string FailedProbe(string container, string kind) => $"{container} failed {kind.ToLowerInvariant()} probe";

    /// <summary>True if the message quotes the system's text for ENOSPC, from Hive or from another program.</summary>
    public static bool SaysDiskIsFull(string message) => message.Contains("no space left", StringComparison.OrdinalIgnoreCase);

    /// <summary>Follows the path, in a drone's event about a local volume that has lost its folder.</summary>
    public static string FolderIsMissing(string claim) => $"of persistentvolumeclaim \"{claim}\" is missing";
}
