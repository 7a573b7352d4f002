using System.Security.Cryptography;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Containerd;
using Hive.Drone.Runtimes.Docker;
using Hive.Objects.Contracts;
using Hive.Platform;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Drone.Shell;

/// <summary>Runs the <see cref="TrialPod"/> on Docker or containerd. Its labels name no drone, so no drone sees it.</summary>
internal static class EngineTrial
{
    /// <summary>The address is reserved for documentation. The pod's network is never connected.</summary>
    private const string Cluster = "trial", Address = "192.0.2.1";

    /// <summary>Long enough for a small machine during its boot.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns null if the pod has run, otherwise the cause and the remedy.</summary>
    /// <param name="folder">A folder on the drone's disk, which is created and removed.</param>
    /// <param name="mayLink">False leaves containerd's pod network alone. The pod then uses the machine's network.</param>
    public static async Task<string?> RunAsync(
        RuntimeChoice choice, RuntimePlace place, string folder, bool mayLink, CancellationToken cancellation)
    {
        // By this name, a trial also removes what an interrupted one has left.
        string owner = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(folder)))[..16];
        await using IContainerRuntime engine = choice == RuntimeChoice.Docker
            ? DockerRuntime.Open(place.DockerSocket, Cluster, owner)
            : new ContainerdRuntime(place.ContainerdSocket, folder, Cluster, owner) { LinksPods = mayLink };
        bool hasOwnNetwork = choice == RuntimeChoice.Docker || (mayLink && place.HasPodNetwork);
        var pod = new PodIdentity(new PodUid(Guid.NewGuid().ToString()), "kube-system", "hive-trial");
        var sandbox = new SandboxSpec(pod, 0, pod.Name, HostNetwork: !hasOwnNetwork, [])
        {
            Address = hasOwnNetwork && place.HasPodNetwork ? Address : null,
        };
        try
        {
            string? failure = await TryAsync(engine, sandbox, folder, cancellation);
            return failure is null ? null : $"a trial pod fails on {engine.Abilities.Title} ({failure}). {RemedyFor(failure, folder)}";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"a trial pod cannot be prepared ({failure.Message}). Check the disk and the owner of that folder";
        }
    }

    private static string RemedyFor(string failure, string folder) => failure.Contains(folder, StringComparison.Ordinal)
        ? "The engine must see the drone's folder, which a snap or an engine in a virtual machine does not. "
            + "Install the distribution's package, or set \"runtime\": \"process\" for this drone"
        : "Look at the engine's log, or set \"runtime\": \"process\" for this drone";

    private static async Task<string?> TryAsync(
        IContainerRuntime engine, SandboxSpec sandbox, string folder, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        try
        {
            return await PlayAsync(engine, sandbox, Directory.CreateDirectory(folder).FullName, limit.Token);
        }
        catch (RuntimeUnavailableException failure)
        {
            return failure.Message;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"it did not end within {Patience.TotalSeconds} s";
        }
        finally
        {
            using var removal = new CancellationTokenSource(DroneLimits.EngineTimeout);
            await PodRemoval.RemoveAllAsync(engine, NullLogger.Instance, removal.Token);
            FileTree.Delete(folder);
        }
    }

    private static async Task<string?> PlayAsync(IContainerRuntime engine, SandboxSpec spec, string folder, CancellationToken cancellation)
    {
        async Task<ObservedPod?> ObserveAsync() => (await engine.ListOwnAsync(cancellation)).FirstOrDefault(pod => pod.Uid == spec.Pod.Uid);

        // The first list greets the engine.
        await ObserveAsync();
        RuntimeImage image = (await engine.FindImageAsync(BuiltInImages.Trial, cancellation))!;
        OrderOutcome made = await engine.StartSandboxAsync(spec, cancellation);
        if (made.Result != OrderResult.Done) return made.Message;
        if ((await ObserveAsync())?.Sandbox is not { } sandbox) return "its sandbox has vanished";

        ContainerSpec container = TrialPod.Prepare(folder, spec.Pod, sandbox) with { ImageId = image.Id, HostNetwork = spec.HostNetwork };
        OrderOutcome started = await engine.StartContainerAsync(container, cancellation);
        if (started.Result != OrderResult.Done) return started.Message;
        while (true)
        {
            ObservedContainer? seen = (await ObserveAsync())?.Latest(container.Container);
            if (seen is { Phase: ContainerPhase.Exited }) return TrialPod.Judge(seen.ExitCode, seen.Problem);
            await engine.WaitForChangeAsync(Pause, cancellation);
        }
    }
}
