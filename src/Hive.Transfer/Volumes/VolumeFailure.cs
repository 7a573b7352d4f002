using Hive.Client.Kubernetes;
using Hive.Operations;

namespace Hive.Transfer.Volumes;

/// <summary>The cluster has refused a step with a volume, or cannot be reached. The message is one line for the user.</summary>
internal sealed class VolumeFailure(string message) : OperationRefusal(message)
{
    /// <summary>No answer counts as one of a queen that is not ready.</summary>
    public static VolumeFailure Of(ApiAnswer answer) => new(answer.Message) { Code = answer.Code == 0 ? Unavailable : answer.Code };
}
