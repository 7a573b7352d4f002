using System.Collections.Immutable;
using System.Globalization;
using Hive.Drone.Desired;
using Hive.Drone.Manifests;
using Hive.Objects.Contracts;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Shell;

/// <summary>Reads the folder with the manifests of this node, and again after each change.</summary>
internal sealed class ManifestFolder(string path, string node, ILogger log)
{
    private const long LargestFile = 1 << 20;
    private string? _read;
    private string _problem = "";

    /// <summary>The files that the last look has ignored. Thread-safe.</summary>
    public ImmutableArray<ManifestProblem> Ignored { get; private set; } = [];

    /// <summary>
    /// The pods of all files. Null if nothing has changed since the last call. A file that cannot
    /// be read is skipped and logged.
    /// </summary>
    public ImmutableArray<DesiredPod>? Look()
    {
        FileInfo[] files;
        try
        {
            Directory.CreateDirectory(path);
            files = [.. new DirectoryInfo(path).EnumerateFiles().Where(f => f.Name[0] != '.' && f.Extension is ".yaml" or ".yml" or ".json")
                .OrderBy(f => f.Name, StringComparer.Ordinal)];
            string state = string.Join('\n', files.Select(
                f => string.Create(CultureInfo.InvariantCulture, $"{f.Name} {f.Length} {f.LastWriteTimeUtc.Ticks}")));
            if (state == _read) return null;
            _read = state;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // If the folder cannot be read, its pods continue to run.
            Tell($"the manifests in {path} cannot be read: {failure.Message}");
            (_read, Ignored) = (null, [new(path, Runs: false, failure.Message)]);
            return null;
        }
        var pods = new List<DesiredPod>();
        var ignored = new List<ManifestProblem>();
        foreach (FileInfo file in files)
        {
            (ImmutableArray<DesiredPod> found, string problem) = Read(file);
            foreach (DesiredPod pod in found)
            {
                if (pods.Exists(other => other.FullName == pod.FullName)) problem = $"an earlier manifest has the pod {pod.FullName}";
                else pods.Add(pod);
            }
            if (problem.Length == 0) continue;
            Tell($"the manifest {file.FullName} is ignored: {problem}");
            ignored.Add(new(file.FullName, Runs: false, problem));
        }
        Ignored = [.. ignored];
        return [.. pods];
    }

    private ManifestResult Read(FileInfo file)
    {
        try
        {
            return file.Length > LargestFile
                ? new ManifestResult([], $"it is larger than {LargestFile} bytes")
                : ManifestReader.Read(UserFile.Read(file.FullName), node);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new ManifestResult([], (failure as UserFileException)?.Reason ?? failure.Message);
        }
    }

    private void Tell(string problem)
    {
        if (problem != _problem) log.Notice(problem);
        _problem = problem;
    }
}
