using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Transfer.Reading;

namespace Hive.Commands;

/// <summary>
/// Restarts the containers of a Compose service inside their pods, one after the other. As with
/// <c>docker compose restart</c>, their files outside volumes stay.
/// </summary>
/// <param name="wait">Its timeout holds for each pod.</param>
internal sealed class RestartInPlace(KubernetesClient client, HiveObject workload, WaitOptions wait, CancellationToken cancellation)
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the pods that keep their files, and whose program runs.</summary>
    public async Task<Pod[]> ListPodsAsync()
    {
        StringMap labels = workload.Metadata.Labels;
        string[] keys = [ComposeNames.ProjectLabel, ComposeNames.ServiceLabel];
        string selector = string.Join(',', keys.Select(key => $"{key}={labels.Get(key)}"));
        Pod[] pods = await new ObjectReader(client, workload.Namespace, cancellation).ListAsync<Pod>(selector);

        // A one-off command has the labels of its service, but no controller.
        static bool IsOfWorkload(Pod pod) => pod.Metadata.OwnerReferences.Any(owner => owner.Kind is "ReplicaSet" or "DaemonSet");
        return [.. pods.Where(pod => IsOfWorkload(pod) && KeptFiles.AreWanted(pod) && RunningOf(pod) is not null)];
    }

    /// <summary>Returns the exit code. The next pod follows when the last one is as ready as it was.</summary>
    public async Task<int> RunAsync(Pod[] pods)
    {
        foreach (Pod pod in pods)
        {
            ContainerStatus before = RunningOf(pod)!;
            var annotations = new JsonObject { [KeptFiles.RestartAnnotation] = before.ContainerID };
            var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
            ApiAnswer answer = await client.PatchAsync(ObjectReader.PathOf(pod), patch, KubernetesClient.MergePatch, cancellation);
            if (!answer.Ok) return CommandContext.Complain(answer, ObjectReader.TitleOf(pod));

            Console.WriteLine($"{ObjectReader.TitleOf(pod)} is being restarted");
            await WaitForSuccessorAsync(pod, before, mustBeReady: before.Ready || wait.IsWanted);
        }
        return 0;
    }

    private static ContainerStatus? RunningOf(Pod pod) => pod.Metadata.DeletionTimestamp is null
        ? pod.Status.ContainerStatuses.FirstOrDefault(status => status.State.Running is not null)
        : null;

    private async Task WaitForSuccessorAsync(Pod pod, ContainerStatus before, bool mustBeReady)
    {
        var reader = new ObjectReader(client, pod.Namespace, cancellation);
        var waited = Stopwatch.StartNew();
        while (waited.Elapsed < wait.Timeout)
        {
            Pod[] all = await reader.ListAsync<Pod>($"{ComposeNames.ServiceLabel}={pod.Metadata.Labels.Get(ComposeNames.ServiceLabel)}");
            Pod? present = all.FirstOrDefault(one => one.Metadata.Uid == pod.Metadata.Uid);
            ContainerStatus? now = present?.Status.ContainerStatuses.FirstOrDefault(status => status.Name == before.Name);
            bool hasRestarted = now is not null && now.RestartCount > before.RestartCount && (now.Ready || !mustBeReady);
            if (present is null || hasRestarted) return;
            await Task.Delay(Round, cancellation);
        }
        throw new RefusalException(
            $"{ObjectReader.TitleOf(pod)} is not back after {wait.Timeout.TotalSeconds:0} s, and further pods were not restarted. "
            + $"Run {ShellCommand.Cite($"hive why -n {pod.Namespace}")}. A drone before version 0.4.0 restarts no container. "
            + $"There, use {ShellCommand.Cite($"hive restart -n {pod.Namespace} {ObjectReader.TitleOf(workload)}")}, "
            + "which replaces the pods");
    }
}
