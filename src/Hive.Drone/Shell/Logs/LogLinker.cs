using Hive.Drone.Pods;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>Keeps <see cref="PodLogFolders"/> in step with the containers and with the rotation of their logs.</summary>
internal sealed class LogLinker(DroneLoop loop, RuntimeFigures runtime, KnownPaths paths, DroneOptions options)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>After this many rounds, all entries are checked although nothing has changed.</summary>
    private const int RoundsOfRepair = 30;

    /// <summary>Removes the drone's entries, after its pods were removed.</summary>
    public static void RemoveAll(DroneOptions options)
    {
        try
        {
            FoldersOf(options)?.RemoveAll(options.DataDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            options.Log.Notice($"the links to the logs of removed pods stay: {failure.Message}");
        }
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        if (FoldersOf(options) is not { } folders) return;
        (string Id, string File)[] applied = [];
        string problem = "";
        bool toldOfDisks = false;
        for (int round = 0; ; round++)
        {
            await run.NextBeatAsync(Every);
            IReadOnlyList<PodView> pods = loop.View;
            // After a start, links stay until the runtime has listed the containers. A collector would read new links from their start.
            if (!runtime.HasListed || pods.Any(pod => pod.Observed is null)) continue;
            await paths.UpdateAsync(pods, run.Cancellation);
            ContainerLog[] logs = [.. pods.SelectMany(pod => pod.Observed!.Containers
                .Select(container => new ContainerLog(pod.Observed, container, paths.Find(container)?.Log ?? "")))];
            (string, string)[] wanted = [.. logs.Select(log => (log.Container.RuntimeId, log.File))];
            try
            {
                if (round % RoundsOfRepair != 0 && wanted.SequenceEqual(applied) && logs.All(folders.IsCurrent)) continue;
                if (folders.Apply(options.DataDirectory, logs) is [var far, ..] && !toldOfDisks)
                {
                    options.Log.LogsOnOtherDisk(far);
                    toldOfDisks = true;
                }
                (applied, problem) = (wanted, "");
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                if (problem.Length == 0) options.Log.Notice($"log collectors may miss the logs of pods: {failure.Message}");
                problem = failure.Message;
                run.Fail(problem);
            }
        }
    }

    private static PodLogFolders? FoldersOf(DroneOptions options) =>
        options.VarFolder is { } folder ? new PodLogFolders(Path.Combine(folder, "log")) : null;
}
