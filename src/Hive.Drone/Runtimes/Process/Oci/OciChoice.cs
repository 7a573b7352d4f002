using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>
/// Chooses between crun and runc. Each must pass a trial,
/// because a version may not work with a machine's control groups. A failed search is repeated, so
/// a package that is installed later needs no restart of the drone.
/// </summary>
/// <param name="trial">Runs a container. Returns null if that worked, otherwise the reason.</param>
internal sealed class OciChoice(ProcessPaths paths, ProcessOptions options, Func<OciProgram, Task<string?>> trial)
{
    /// <summary>crun comes first, because it is smaller and faster.</summary>
    private static readonly string[] Names = ["crun", "runc"];

    /// <summary>The longest time by which a running trial delays the drone's stop.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, Task<string?>> _trials = new(StringComparer.Ordinal);
    private readonly OciCopies _copies = new(paths, options);
    private string _told = "";

    public bool IsInstalled => Names.Any(name => options.Locate(name) is not null);

    /// <summary>The program, or why there is none and what to do.</summary>
    /// <param name="handler">The handler of the pod's runtime class. Empty for either program.</param>
    public async Task<(OciProgram? Program, string Lack)> FindAsync(string handler, CancellationToken cancellation)
    {
        if (handler.Length > 0 && !Names.Contains(handler))
        {
            return (null, $"the process runtime has no handler \"{handler}\", only crun and runc. Run the pod on a container engine");
        }
        if (!HostCalls.IsRoot) return (null, "the drone is not root. Run it as root, with the package crun or runc installed");
        string[] wanted = handler.Length > 0 ? [handler] : Names;
        IEnumerable<string> files = wanted.Select(options.Locate).OfType<string>().Select(_copies.Choose);
        OciProgram[] installed = [.. files.Select(file => new OciProgram(file, paths))];
        var problems = new List<string>();
        foreach (OciProgram program in installed)
        {
            if (await AwaitTrialAsync(program, cancellation) is not { } problem)
            {
                if (handler.Length == 0) Tell(string.Join(", because ", [$"{program.File} isolates containers", .. problems]));
                return (program, "");
            }
            problems.Add($"{program.File} does not work on this machine ({problem})");
        }
        lock (_trials)
        {
            foreach ((string file, _) in _trials.Where(known => known.Value is { IsCompleted: true, Result: not null }).ToArray())
            {
                _trials.Remove(file);
            }
        }
        string[] missing = [.. wanted.Except(installed.Select(program => Path.GetFileName(program.File)))];
        if (missing.Length > 0)
        {
            problems.Add($"this node lacks a program that isolates containers. Install the package {string.Join(" or ", missing)}");
        }
        return (null, string.Join(", and ", problems));
    }

    /// <summary>Says nothing as long as the choice stays the same.</summary>
    private void Tell(string choice)
    {
        if (Interlocked.Exchange(ref _told, choice) != choice) options.Notice(choice);
    }

    /// <summary>A cancelled caller still waits for the trial, because the end of the process would leave its mounts behind.</summary>
    private async Task<string?> AwaitTrialAsync(OciProgram program, CancellationToken cancellation)
    {
        Task<string?> running = TrialOf(program);
        try
        {
            return await running.WaitAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAny(running, Task.Delay(StopPatience, CancellationToken.None));
            throw;
        }
    }

    private Task<string?> TrialOf(OciProgram program)
    {
        lock (_trials)
        {
            if (_trials.TryGetValue(program.File, out Task<string?>? known)) return known;
            return _trials[program.File] = Task.Run(() => trial(program));
        }
    }
}
