using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;

namespace Hive.Transfer.Volumes;

/// <summary>
/// Waits until a node has stopped the deleted pod that holds a folder. A node that has just returned still
/// has the pods that were deleted while it was away.
/// </summary>
internal sealed class FolderRelease(KubernetesClient client, IReporter reporter, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <summary>Returns at once if no pod holds the folder, or if that pod is meant to run.</summary>
    /// <exception cref="VolumeFailure">The node does not stop the pod in time.</exception>
    public async Task WaitAsync(VolumeRow row)
    {
        if (row.Holder is not { } holder) return;
        bool isDeleted = await IsDeletedAsync(holder, row.Node);
        if (!isDeleted) return;

        reporter.Say($"Waiting until {row.Node} has stopped the deleted pod {holder}, which still uses the folder");
        var folder = new NodeFolder(client, row.Node, row.Folder);
        string otherwise = $"{row.Node} has not stopped the deleted pod {holder} yet. Repeat this command later. Nothing was removed";
        await _objects.UntilAsync(
            async () => (await folder.DescribeAsync(cancellation)).Pod is null, OperationLimits.CommandPatience, otherwise);
    }

    /// <summary>Returns true if the API no longer wants the pod to run on the node.</summary>
    /// <param name="holder">The pod's namespace and name, with a slash between them.</param>
    private async Task<bool> IsDeletedAsync(string holder, string node)
    {
        if (holder.Split('/') is not [var space, var name]) return false;
        Pod? pod = await _objects.FindAsync<Pod>(space, name);
        if (pod is null) return true;

        // A StatefulSet gives the successor of a deleted pod the same name.
        bool isSuccessor = pod.Spec.NodeName != node;
        bool isTerminating = pod.Metadata.DeletionTimestamp is not null;
        return isSuccessor || isTerminating;
    }
}
