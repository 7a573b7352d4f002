using Hive.Drone.Runtimes.Process.Cells;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

public sealed class ContainerRemainsTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("hive-remains-");

    [Fact]
    public void Folders_of_an_interrupted_removal_go_and_those_of_other_containers_stay()
    {
        var paths = new ProcessPaths(_root.FullName);
        string[] left = ["removed/app-0/upper/file", "kept/app-0/log"];
        string[] needed = ["kept/app-1/container.json", "kept/app-1/log", "kept/shares.0/ipc"];
        foreach (string file in left.Concat(needed).Select(file => Path.Combine(paths.Pods, file)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, "");
        }

        new ContainerFiles(paths).DeleteRemains();

        IEnumerable<string> files = Directory.EnumerateFiles(paths.Pods, "*", SearchOption.AllDirectories);
        Assert.Equal(needed, files.Select(file => Path.GetRelativePath(paths.Pods, file)).Order(StringComparer.Ordinal));
        Assert.Equal("kept", Path.GetFileName(Assert.Single(Directory.GetDirectories(paths.Pods))));
    }

    [Fact]
    public void Exit_code_of_a_removed_container_goes_and_that_of_another_stays()
    {
        var paths = new ProcessPaths(_root.FullName);
        paths.Make();
        ContainerId removed = new(new("pod"), "app", 0), kept = removed with { Attempt = 1 };
        Directory.CreateDirectory(paths.Container(kept));
        foreach (string file in (string[])[paths.Exit(removed), paths.Exit(kept), Path.Combine(paths.Container(kept), "container.json")])
        {
            File.WriteAllText(file, "");
        }

        new ContainerFiles(paths).DeleteRemains();

        Assert.Equal([paths.Exit(kept)], Directory.GetFiles(paths.Exits));
    }

    public void Dispose() => _root.Delete(recursive: true);
}
