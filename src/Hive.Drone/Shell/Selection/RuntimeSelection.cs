using System.Text;
using Hive.Drone.Contracts;
using Hive.Drone.Features;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Containerd;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Drone.Shell;

/// <summary>
/// Opens the drone's runtime, and records it. With "auto", a drone never leaves a runtime that may have
/// pods of it, because they would run twice.
/// </summary>
internal static class RuntimeSelection
{
    /// <param name="mayBeSilent">Return the engine that this drone has used so far, even if it does not answer.</param>
    /// <exception cref="DroneStartException">The chosen runtime is not available.</exception>
    public static async Task<IContainerRuntime> OpenAsync(
        DroneOptions options, RuntimeTrial trial, string machineBoot, bool mayBeSilent, CancellationToken cancellation)
    {
        var place = RuntimePlace.Of(options);
        var opened = new Dictionary<RuntimeChoice, (IContainerRuntime Runtime, string? Problem)>();
        async Task<string?> GreetAsync(RuntimeChoice choice) =>
            (opened[choice] = await RuntimeCatalog.OpenAsync(choice, options, machineBoot, cancellation)).Problem;

        Task<string?> TryAsync(RuntimeChoice choice) => trial.TryEngineAsync(choice, cancellation);

        (RuntimeChoice chosen, bool isKept) = await ChooseAsync(place, GreetAsync, TryAsync, options.Log.Notice, cancellation);
        if (!opened.ContainsKey(chosen)) await GreetAsync(chosen);
        foreach (RuntimeChoice other in opened.Keys.Where(choice => choice != chosen)) await opened[other].Runtime.DisposeAsync();
        (IContainerRuntime runtime, string? problem) = opened[chosen];
        if (problem is not null && !(mayBeSilent && isKept))
        {
            await runtime.DisposeAsync();
            throw new DroneStartException(chosen == RuntimeChoice.Docker
                ? $"no Docker engine answers at {options.DockerSocket} ({problem}); start one, or choose the process runtime"
                : problem);
        }
        if (problem is not null)
        {
            // Its pods may still run, and they need the drone for DNS and for the rules of Services.
            options.Log.Notice($"this drone has used {runtime.Abilities.Title} so far, and is not ready until that answers ({problem}). "
                + "To go on without it, set \"runtime\": \"process\" for this drone in the cluster file");
        }
        Record(place, runtime.Name, options);
        return runtime;
    }

    /// <summary>Changes nothing itself.</summary>
    /// <param name="greet">Returns null if an engine answers, otherwise the reason.</param>
    /// <param name="tryPod">Returns null if a pod can run on an engine, otherwise the reason.</param>
    /// <param name="notice">Is told why an engine of this machine is not taken.</param>
    /// <returns>The runtime, and whether the drone has used it so far.</returns>
    public static async Task<(RuntimeChoice Runtime, bool IsKept)> ChooseAsync(
        RuntimePlace place, Func<RuntimeChoice, Task<string?>> greet, Func<RuntimeChoice, Task<string?>> tryPod,
        Action<string> notice, CancellationToken cancellation)
    {
        RuntimeChoice? before = RuntimeNames.Find(Recorded(place)) ?? Guess(place);
        RuntimeChoice chosen = place.Runtime != RuntimeChoice.Auto ? place.Runtime
            : before is RuntimeChoice.Docker or RuntimeChoice.Containerd ? before.Value
            : await FindAsync(place, isNew: before is null, greet, tryPod, notice, cancellation);
        return (chosen, chosen == before);
    }

    private static string FileOf(RuntimePlace place) => Path.Combine(place.DataDirectory, "runtime");

    private static string? Recorded(RuntimePlace place) => File.Exists(FileOf(place)) ? SystemFile.ReadText(FileOf(place)).Trim() : null;

    /// <summary>Earlier releases recorded nothing. Only Docker leaves no folder of its own beside the journal.</summary>
    private static RuntimeChoice? Guess(RuntimePlace place) =>
        HasProcesses(place) ? RuntimeChoice.Process
        : Directory.Exists(RuntimeCatalog.FolderOf(RuntimeChoice.Containerd, place.DataDirectory)) ? RuntimeChoice.Containerd
        : Directory.Exists(RuntimeCatalog.FolderOf(RuntimeChoice.Process, place.DataDirectory)) ? RuntimeChoice.Process
        : Directory.Exists(Path.Combine(place.DataDirectory, "journal")) ? RuntimeChoice.Docker
        : null;

    /// <summary>A pod's folder has one folder for each container. A pod that still waits for an image has none.</summary>
    private static bool HasProcesses(RuntimePlace place) =>
        ContainerFiles.FoldersIn(new ProcessPaths(RuntimeCatalog.FolderOf(RuntimeChoice.Process, place.DataDirectory)).Pods)
            .SelectMany(ContainerFiles.FoldersIn).Any();

    /// <summary>Docker, else containerd, else the process runtime. Only a new drone looks for containerd.</summary>
    private static async Task<RuntimeChoice> FindAsync(
        RuntimePlace place, bool isNew, Func<RuntimeChoice, Task<string?>> greet, Func<RuntimeChoice, Task<string?>> tryPod,
        Action<string> notice, CancellationToken cancellation)
    {
        if (File.Exists(place.DockerSocket))
        {
            string? problem = await greet(RuntimeChoice.Docker);
            bool mayChange = isNew || !HasProcesses(place);
            if (mayChange) problem ??= await tryPod(RuntimeChoice.Docker);
            if (problem is null && mayChange) return RuntimeChoice.Docker;
            notice(problem is not null
                ? $"this drone does not use {RuntimeAbilities.Docker.Title}: {problem}"
                : "this drone keeps the process runtime although Docker answers, because it has containers. "
                    + "To change to Docker, drain the node and restart the drone");
        }
        if (isNew && File.Exists(place.ContainerdSocket))
        {
            string? obstacle = !place.HasPodNetwork
                ? "its pods need Hive's pod network, which this drone does not have"
                : await ContainerdRuntime.FindOtherUserAsync(place.ContainerdSocket, cancellation) ?? await greet(RuntimeChoice.Containerd);
            obstacle ??= await tryPod(RuntimeChoice.Containerd);
            if (obstacle is null) return RuntimeChoice.Containerd;
            notice($"this drone does not use containerd: {obstacle}");
        }
        return RuntimeChoice.Process;
    }

    private static void Record(RuntimePlace place, string runtime, DroneOptions options)
    {
        try
        {
            if (runtime != Recorded(place)) WholeFiles.Write(FileOf(place), Encoding.UTF8.GetBytes(runtime + "\n"));
            new ClusterIdentityFile(options.DataDirectory, options.Authority).Record();
        }
        catch (IOException failure)
        {
            options.Log.Notice($"the choice of the runtime cannot be stored: {failure.Message}");
        }
    }
}
