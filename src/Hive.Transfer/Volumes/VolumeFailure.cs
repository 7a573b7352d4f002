namespace Hive.Transfer.Volumes;

/// <summary>The cluster has refused a step with a volume, or cannot be reached. The message is one line for the user.</summary>
internal sealed class VolumeFailure(string message) : Exception(message)
{
    /// <summary>The HTTP status of the refusal. Zero if there is none.</summary>
    public int Code { get; init; }
}
