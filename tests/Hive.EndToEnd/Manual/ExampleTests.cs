using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Manual;

/// <summary>The cluster that <c>examples/README.md</c> starts, on free ports, in a folder that has the examples.</summary>
public sealed class ExampleCluster : IAsyncLifetime
{
    public string Folder { get; private set; } = "";

    private Running? Dev { get; set; }

    public async Task InitializeAsync()
    {
        Needs.Root();
        Folder = Directory.CreateTempSubdirectory("hive-examples-").FullName;
        Directory.CreateSymbolicLink(Path.Combine(Folder, "examples"), Path.Combine(Tool.Repository, "examples"));
        IReadOnlyList<int> ports = FreePorts.Take(3);
        Dev = new Running(Tool.Start(Tool.Hive,
            ["dev", "--runtime", "process", "--api-port", $"{ports[0]}", "--etcd-port", $"{ports[1]}", "--drone-port", $"{ports[2]}"],
            folder: Folder));
        await Dev.UntilAsync(lines => lines.Any(line => line.Contains("drone-1 is Ready", StringComparison.Ordinal)));
    }

    public async Task DisposeAsync()
    {
        if (Dev is null) return;
        await Dev.InterruptAsync();
        await Dev.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}

/// <summary>Each example does what its page says.</summary>
public sealed class ExampleTests(ExampleCluster cluster) : IClassFixture<ExampleCluster>
{
    /// <summary>Every folder is an example. The tasks and the shop have clusters of their own.</summary>
    public static TheoryData<string> Examples => [.. Directory.EnumerateDirectories(Path.Combine(Tool.Repository, "examples"))
        .Select(folder => Path.GetFileName(folder)).Where(name => name is not ("tasks" or "shop")).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Examples))]
    public async Task Example_prints_what_its_page_shows(string example)
    {
        Needs.Installed("curl", "socat", "docker-registry", "/usr/bin/python3", "/usr/lib/postgresql");

        await Page.RunAsync($"examples/{example}/README.md", cluster.Folder, new Dictionary<string, string>());
    }
}
