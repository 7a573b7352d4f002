using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;

namespace Hive.Drone.Shell;

/// <summary>
/// Creates sandboxes with the runtime and connects them with the pod network. Without a pod
/// network, the runtime's own network is used, and pods can be reached only from their own machine.
/// </summary>
internal sealed class PodSandboxes(IContainerRuntime runtime, IPodNetwork? network, PodViews views)
{
    public SandboxFailures Failures { get; } = new();

    public async Task<OrderOutcome> StartAsync(SandboxSpec spec, CancellationToken cancellation)
    {
        try
        {
            OrderOutcome outcome = await MakeAsync(spec, cancellation);
            // A network that is not ready, and a runtime that does not answer, make the whole node not ready.
            if (outcome.Result == OrderResult.Done) Failures.Clear();
            else if (outcome.Reason != "NetworkNotReady") Failures.Failed(spec, outcome.Message, HostClock.Now());
            return outcome;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Failures.Failed(spec, failure.Message, HostClock.Now());
            throw;
        }
    }

    private async Task<OrderOutcome> MakeAsync(SandboxSpec spec, CancellationToken cancellation)
    {
        if (network is null || spec.HostNetwork) return await runtime.StartSandboxAsync(spec, cancellation);
        OrderOutcome reserved = network.Reserve(spec);
        if (reserved.Result != OrderResult.Done) return reserved;
        OrderOutcome started = await runtime.StartSandboxAsync(spec with { Address = reserved.Value }, cancellation);
        return started.Result == OrderResult.Done ? await network.ConnectAsync(spec, started.Value, cancellation) : started;
    }

    /// <summary>
    /// Lists the runtime's pods. A sandbox that was never connected, because the drone was killed
    /// in between, does not count as running and is replaced. Also releases network resources of
    /// pods that have finished or no longer exist.
    /// </summary>
    public async Task<ImmutableArray<ObservedPod>> ListAsync(CancellationToken cancellation)
    {
        // Read this first. A pod that is connected during the runtime's answer may be missing in that answer.
        ImmutableArray<PodUid> connected = network?.Connected ?? [];
        ImmutableArray<ObservedPod> pods = await runtime.ListOwnAsync(cancellation);
        if (network is null) return pods;
        foreach (DesiredPod pod in views.Current.Select(pod => pod.Desired).OfType<DesiredPod>()) network.Identify(ContainerSpecs.IdentityOf(pod));
        IEnumerable<PodUid> finished = views.Current.Where(HasFinished).Select(pod => pod.Uid);
        IEnumerable<PodUid> holders = pods.Where(pod => pod.Sandbox is not null).Select(pod => pod.Uid).Except(finished);
        foreach (PodUid pod in connected.Except(holders)) network.Release(pod);
        return [.. pods.Select(
            pod => pod.Sandbox is { IsEmptyNamespace: true } sandbox ? pod with { Sandbox = Connect(pod.Uid, sandbox) } : pod)];
    }

    /// <summary>True if the pod will never run again, and the queens no longer send traffic to its address.</summary>
    private static bool HasFinished(PodView pod) => pod.Memory is { IsEndShown: true, Record.Stage: >= PodStage.Stopped };

    private ObservedSandbox Connect(PodUid pod, ObservedSandbox sandbox)
    {
        AddressPair? addresses = network!.AddressOf(pod, sandbox.Attempt);
        return sandbox with
        {
            Address = addresses?.Primary,
            SecondAddress = addresses?.Secondary ?? "",
            Running = sandbox.Running && addresses is not null,
        };
    }
}
