using System.Text.RegularExpressions;
using Hive.EndToEnd.World;
using Xunit;

namespace Hive.Tests;

/// <summary>The user documentation: README.md and docs/.</summary>
public static class Documents
{
    public static TheoryData<string> All =>
        [.. Directory.EnumerateFiles(Path.Combine(Tool.Repository, "docs"), "*.md").Select(f => "docs/" + Path.GetFileName(f))
            .Append("README.md").Order(StringComparer.Ordinal)];

    /// <summary>Also the reference, the decisions and the examples.</summary>
    public static TheoryData<string> WithSubfolders =>
    [
        .. new[] { "docs", "examples" }
            .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Tool.Repository, folder), "*.md", SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Tool.Repository, file)).Append("README.md").Order(StringComparer.Ordinal),
    ];

    public static Task<string> ReadAsync(string document) => File.ReadAllTextAsync(Path.Combine(Tool.Repository, document));
}

/// <summary>The commands in the documentation must work.</summary>
public sealed partial class DocumentTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    /// <summary>
    /// Blocks marked <c>sh</c> are executed in order as one script, with a running cluster. Other
    /// blocks need another machine, or data of the reader. On a new user's first pages, a block has
    /// kubectl and etcdctl only if its mark names them.
    /// </summary>
    [Theory]
    [MemberData(nameof(Documents.All), MemberType = typeof(Documents))]
    public async Task Commands_in_documents_work(string document)
    {
        bool isFirstPage = document is "README.md" or "docs/getting-started.md";
        string script = string.Join('\n', Commands().Matches(await Documents.ReadAsync(document)).Select(match =>
            isFirstPage && match.Groups[1].Length == 0 ? WithoutClients(match.Groups[2].Value) : match.Groups[2].Value));
        if (script.Length == 0) return;
        string folder = Directory.CreateTempSubdirectory("hive-docs-").FullName;
        var environment = new Dictionary<string, string>
        {
            ["PATH"] = $"{Path.GetDirectoryName(Tool.Hive)}:{Environment.GetEnvironmentVariable("PATH")}",
            ["KUBECONFIG"] = small.Cluster.Kubeconfig,
            ["HIVE_PROFILE"] = Path.Combine(small.Cluster.Folder, "client.json"),
            ["ETCDCTL_API"] = "3",
            ["ETCDCTL_ENDPOINTS"] = "https://" + small.Cluster.EtcdAddress("queen-1"),
            ["ETCDCTL_CACERT"] = Path.Combine(small.Cluster.Pki, "ca.crt"),
            ["ETCDCTL_CERT"] = Path.Combine(small.Cluster.Pki, "admin.crt"),
            ["ETCDCTL_KEY"] = Path.Combine(small.Cluster.Pki, "admin.key"),
        };

        // The variables above stand in for the files that `hive demo` and `hive up` write.
        foreach (string cluster in new[] { "demo", "cluster" })
        {
            Directory.CreateDirectory(Path.Combine(folder, ".hive", cluster));
            await File.WriteAllTextAsync(Path.Combine(folder, ".hive", cluster, "env"), "");
        }
        Directory.CreateSymbolicLink(Path.Combine(folder, "examples"), Path.Combine(Tool.Repository, "examples"));

        ToolResult result = await Tool.RunAsync("bash", ["-ex", "-c", script], environment, folder: folder);

        Assert.True(result.ExitCode == 0, result.All);
        Directory.Delete(folder, recursive: true);
    }

    private static string WithoutClients(string block) =>
        $"kubectl() {{ exit 127; }}; etcdctl() {{ exit 127; }}\n{block}unset -f kubectl etcdctl\n";

    [GeneratedRegex(@"^```sh( [a-z ]+)?\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Commands();
}

/// <summary>Links in the documentation must lead to existing files.</summary>
public sealed partial class DocumentLinkTests
{
    [Theory]
    [MemberData(nameof(Documents.WithSubfolders), MemberType = typeof(Documents))]
    public async Task Links_in_documents_are_valid(string document)
    {
        string file = Path.Combine(Tool.Repository, document);

        string[] broken = [.. Links().Matches(await Documents.ReadAsync(document))
            .Where(link => !link.Value.Contains("://", StringComparison.Ordinal))
            .Where(link => !Leads(file, link.Groups[1].Value, link.Groups[2].Value)).Select(link => link.Value)];

        Assert.Empty(broken);
    }

    /// <summary>Whether the path exists, and has a heading with this anchor.</summary>
    private static bool Leads(string from, string path, string anchor)
    {
        string target = path.Length == 0 ? from : Path.Combine(Path.GetDirectoryName(from)!, path);
        if (anchor.Length == 0) return Path.Exists(target);
        return File.Exists(target) && File.ReadLines(target).Any(line => line.StartsWith('#') && AnchorOf(line) == anchor);
    }

    private static string AnchorOf(string heading) => string.Concat(
        heading.TrimStart('#', ' ').ToLowerInvariant().Replace(' ', '-').Where(c => char.IsLetterOrDigit(c) || c is '-' or '_'));

    [GeneratedRegex(@"\]\(([^)#]*)(?:#([^)]*))?\)")]
    private static partial Regex Links();
}
