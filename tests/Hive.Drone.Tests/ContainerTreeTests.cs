using Hive.Drone.Runtimes;
using Hive.Drone.Shell;
using Hive.Objects.Contracts;
using Hive.Platform;
using Xunit;

namespace Hive.Drone.Tests;

/// <summary>Folders stand for a container's root, a volume, and the rest of the machine.</summary>
public sealed class ContainerTreeTests : IDisposable
{
    private readonly string _top = Directory.CreateTempSubdirectory("hive-tree-").FullName;
    private readonly ContainerTree _tree;

    public ContainerTreeTests()
    {
        Write("root/app/start.sh", "#!/bin/sh\r\n");
        Write("root/data/of-image");
        Write("volume/part/own");
        Write("volume/private");
        Write("machine/private");
        var root = new ContainerRoot($"{_top}/root", 0, "/app", ["sh", "./start.sh"]);
        _tree = new ContainerTree(root, [new TreeMount("/data", $"{_top}/volume", "part")]);
    }

    public void Dispose() => Directory.Delete(_top, recursive: true);

    [Theory]
    [InlineData("/data/own", "/data/own", false)]
    [InlineData("/data/of-image", "/data", true)]
    [InlineData("/app/a/b", "/app", false)]
    [InlineData("/../machine/private", "/", false)]
    public void Path_is_seen_as_the_container_sees_it(string path, string found, bool isHidden) =>
        Assert.Equal((found, isHidden), (_tree.Look(path)!.Found, _tree.Look(path)!.IsHidden));

    [Theory]
    [InlineData("root/link", "/link", "TOP/machine/private")]
    [InlineData("root/link", "/link", "../machine/private")]
    [InlineData("volume/part/link", "/data/link", "TOP/machine/private")]
    [InlineData("volume/part/link", "/data/link", "../private")]
    public void Link_reveals_no_file_outside_the_container(string place, string path, string target)
    {
        File.CreateSymbolicLink($"{_top}/{place}", target.Replace("TOP", _top, StringComparison.Ordinal));

        Assert.NotEqual(path, _tree.Look(path)?.Found);
    }

    [Fact]
    public void Pipe_is_described_without_being_read()
    {
        HostCalls.MakePipe($"{_top}/root/pipe.sh");

        Assert.Equal("/pipe.sh", _tree.Look("/pipe.sh")?.Found);
    }

    [Fact]
    public void Script_of_the_command_is_found_if_the_error_names_no_path()
    {
        PathSight script = Assert.Single(_tree.Examine(@"env: 'bash\r': No such file or directory"));

        Assert.Equal(("/app/start.sh", true), (script.Path, script.HasCarriageReturn));
    }

    [Fact]
    public void Largest_folder_of_data_is_found_beside_caches_and_logs()
    {
        Write("root/app/db/rows", new string('x', 1 << 20));
        foreach (string remade in new[] { "tmp/a", "app/.cache/a", "app/out.log" }) Write($"root/{remade}", new string('x', 2 << 20));
        Directory.CreateDirectory($"{_top}/empty/mount-point");

        Assert.Equal("/app/db", UnsavedFiles.FindLargest($"{_top}/root").Folder);
        Assert.Equal((true, false), (UnsavedFiles.IsEmpty($"{_top}/empty"), UnsavedFiles.IsEmpty($"{_top}/volume")));
    }

    [Fact]
    public async Task Last_lines_of_a_large_log_are_those_of_its_end()
    {
        Write("log", string.Concat(Enumerable.Range(0, 20_000).Select(line => $"2026-01-01T00:00:00.000000000Z stdout F {line}\n")));

        foreach (int count in new[] { 3, 15_000 })
        {
            List<LogLine> lines = await LogFiles.ReadAsync($"{_top}/log", follow: false, count, () => true, default).ToListAsync();
            Assert.Equal(Enumerable.Range(20_000 - count, count), lines.Select(line => int.Parse(line.Text.Span, provider: null)));
        }
    }

    private void Write(string path, string text = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_top}/{path}")!);
        File.WriteAllText($"{_top}/{path}", text);
    }
}
