using Hive.Drone.Features;
using Hive.Drone.Runtimes.Containerd;
using Hive.Drone.Runtimes.Docker;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes.Process;
using Hive.Objects.Contracts;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>The runtime that a drone would take if it started now.</summary>
/// <param name="Problem">Why that runtime could not run the images of registries. Null if it could.</param>
/// <param name="Notices">What the drone would log about its choice.</param>
public sealed record RuntimeForecast(RuntimeChoice Runtime, string? Problem, IReadOnlyList<string> Notices)
{
    /// <summary>Runs the drone's trial pod. Only its two small images stay in an engine.</summary>
    /// <param name="scratch">A folder that does not exist, on the drone's disk. It is removed afterwards.</param>
    public static async Task<RuntimeForecast> MakeAsync(RuntimePlace place, string scratch, CancellationToken cancellation)
    {
        HostCalls.UseUsualUmask();
        var notices = new List<string>();
        Task<string?> GreetAsync(RuntimeChoice runtime) => runtime switch
        {
            RuntimeChoice.Docker => GreetDockerAsync(place.DockerSocket, cancellation),
            RuntimeChoice.Containerd => ContainerdRuntime.FindSilenceAsync(place.ContainerdSocket, cancellation),
            _ => TryIsolationAsync(place, scratch, notices.Add, cancellation),
        };

        Task<string?> TryAsync(RuntimeChoice engine, bool isInUse) => EngineTrial.RunAsync(engine, place, scratch, isInUse, cancellation);

        (RuntimeChoice chosen, bool isKept) =
            await RuntimeSelection.ChooseAsync(place, GreetAsync, engine => TryAsync(engine, isInUse: false), notices.Add, cancellation);
        string? problem = await GreetAsync(chosen);
        bool wasTried = chosen == RuntimeChoice.Process || (place.Runtime == RuntimeChoice.Auto && !isKept);
        if (!wasTried) problem ??= await TryAsync(chosen, isKept);
        return new RuntimeForecast(chosen, problem, notices);
    }

    private static async Task<string?> GreetDockerAsync(string socket, CancellationToken cancellation)
    {
        using var engine = new EngineConnection(socket);
        return await engine.TryVersionAsync(cancellation) is (null, var problem) ? problem : null;
    }

    private static async Task<string?> TryIsolationAsync(
        RuntimePlace place, string scratch, Action<string> notice, CancellationToken cancellation)
    {
        if (!HostCalls.IsRoot) return "only root can use crun and runc";
        string node = $"trial-{Path.GetRandomFileName()}";
        try
        {
            await using ProcessRuntime runtime = await ProcessRuntime.OpenAsync(
                scratch, node, NodeDescription.MachineBootId, cancellation, place.HasPodNetwork, new ProcessOptions { Notice = notice });
            // The trial is not interrupted, because its mounts must be gone before the folder is deleted.
            return await runtime.FindLackAsync(PodFeatures.RuntimeClass, "", CancellationToken.None);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"a trial container cannot be prepared in {scratch}: {failure.Message}";
        }
        finally
        {
            Mounts.Clear(scratch);
            // A read-only disk also refuses to delete what it does not have.
            if (Directory.Exists(scratch)) FileTree.Delete(scratch);
            ControlGroups.RemoveParents(node);
        }
    }
}
