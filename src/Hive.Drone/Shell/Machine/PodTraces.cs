using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Trace spans from a pod's creation to its running containers. All spans of a pod belong to one
/// trace, whose id is derived from the pod's UID. So the trace can be found from the pod.
/// </summary>
internal static class PodTraces
{
    /// <summary>
    /// Carries out an order within a span, if it is part of a pod's start and tracing is on.
    /// </summary>
    public static async Task<OrderOutcome> TraceAsync(Order order, Func<Task<OrderOutcome>> carry)
    {
        if (!Tracing.Source.HasListeners() || StepOf(order) is not { } step) return await carry();
        using Activity? span = Begin(step.Name, step.Pod, default);
        OrderOutcome outcome = await carry();
        if (outcome.Result != OrderResult.Done) span?.SetStatus(ActivityStatusCode.Error, outcome.Message);
        else if (order is Order.StartContainer start && start.Container.Name == start.Of.Pod.Spec.Containers[^1].Name) EndStart(start);
        return outcome;
    }

    /// <summary>
    /// After the last container has started, records one span for the whole time since the pod's
    /// creation.
    /// </summary>
    private static void EndStart(Order.StartContainer last)
    {
        if (last.Attempt == 0 && last.Of.Pod.Metadata.CreationTimestamp is { } created)
        {
            Begin("pod start", last.Of, DateTimeOffset.FromUnixTimeSeconds(created.UnixSeconds))?.Dispose();
        }
    }

    private static Activity? Begin(string name, DesiredPod pod, DateTimeOffset start)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(pod.Uid.Value), hash);
        var trace = new ActivityContext(ActivityTraceId.CreateFromBytes(hash[..16]), default, ActivityTraceFlags.Recorded);
        Activity? span = Tracing.Source.StartActivity(name, ActivityKind.Internal, trace, startTime: start);
        return span?.SetTag("k8s.pod.uid", pod.Uid.Value).SetTag("k8s.pod.name", pod.Name).SetTag("k8s.namespace.name", pod.Namespace);
    }

    private static (string Name, DesiredPod Pod)? StepOf(Order order) => order switch
    {
        Order.EnsureImage image => ($"image {image.Reference}", image.Of),
        Order.PrepareVolume volume => ($"volume {volume.Volume.Name}", volume.Of),
        Order.StartSandbox sandbox => ("sandbox", sandbox.Of),
        Order.StartContainer start => ($"container {start.Container.Name}", start.Of),
        _ => null,
    };
}
