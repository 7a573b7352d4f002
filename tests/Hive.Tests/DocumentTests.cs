using System.Text.RegularExpressions;
using Hive.TestKit;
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
public sealed class DocumentTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    /// <summary>The start of each command that is run, and a pattern for what it prints. The first match counts.</summary>
    private static readonly (string Command, string Prints)[] Outputs =
    [
        (". .hive/", @"\A\z"),
        ("hive status", @"(?s)leader.*drone-1"),
        ("hive member list", @"queen-1 .*leader"),
        ("hive get pods", @"NAME +READY +STATUS|No resources found"),
        ("hive apply", @"deployment.apps/web created\nservice/web created"),
        ("hive kv put", @"\AOK\b"),
        ("hive kv get greeting", @"\Agreeting\nhello\n\z"),
        ("hive ui", @"https://127\.0\.0\.1:\d+/ui/"),
        ("hive snapshot save", @"revision \d+, \d+ keys"),
        ("hive snapshot verify", @"revisions? \d+"),
        ("hive archive", @"reaches to revision \d+"),
        ("hive history configmap/shades", @"deleted\n.*\.data\.sky: ""blue"" -> ""grey""\n.*created"),
        ("hive history configmap/colours", @"deleted\n.*created"),
        ("hive history -A", @"configmap/shades +deleted"),
        ("hive undelete", @"configmap/colours"),
        ("hive encryption status", @"ENCRYPTS WITH +HAS\n\S+ +first +first"),
        ("hive encryption rotate", @"Secrets are encrypted again"),
        ("hive alert silence", @"silenced until"),
        ("hive kubeconfig --user alice", @"alice"),
        ("hive plan", @"No pod would start or end"),
        ("kubectl get nodes", @"drone-1 +Ready"),
        ("kubectl wait", @"condition met"),
        ("kubectl create", @"configmap/\w+ created"),
        ("kubectl patch", @"configmap/\w+ patched"),
        ("kubectl delete", @"configmap ""\w+"" deleted"),
        ("etcdctl get greeting", @"\Agreeting\nhello\n\z"),
    ];

    /// <summary>
    /// Every <c>hive</c> command of a page must fit the command line. The lines of blocks marked <c>sh</c>
    /// are also run in order, with a running cluster, and their output is checked. Other blocks need
    /// another machine, or data of the reader. On a new user's first pages, a block has kubectl and
    /// etcdctl only if its mark names them.
    /// </summary>
    [Theory]
    [MemberData(nameof(Documents.All), MemberType = typeof(Documents))]
    public async Task Commands_in_documents_work(string document)
    {
        string page = await Documents.ReadAsync(document);
        string[] complete = DocumentedCommands.InBlocks(page), named = DocumentedCommands.InText(page);
        Assert.True(complete.Length + named.Length > 0, "the page has no command to check");
        string[] problems = [.. complete.Select(line => DocumentedCommands.FindProblem(line, isComplete: true))
            .Concat(named.Select(line => DocumentedCommands.FindProblem(line, isComplete: false))).OfType<string>()];
        Assert.True(problems.Length == 0, string.Join('\n', problems));

        await RunBlocksAsync(page, isFirstPage: document is "README.md" or "docs/getting-started.md");
    }

    [Theory]
    [InlineData("stauts", false, "no command or argument stauts")]
    [InlineData("backup lsit", false, "no command or argument lsit")]
    [InlineData("get pods --wide", false, "no option --wide")]
    [InlineData("config set backupEvery", true, "Required argument missing")]
    public void Wrong_command_is_noticed(string arguments, bool isComplete, string problem) =>
        Assert.Contains(problem, DocumentedCommands.FindProblem(arguments, isComplete), StringComparison.Ordinal);

    private async Task RunBlocksAsync(string page, bool isFirstPage)
    {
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

        foreach (CodeBlock block in CodeBlock.Parse(page).Where(one => one.IsShell && one.Mark.Length == 0))
        {
            bool hasClients = !isFirstPage || block.Language != "sh";
            foreach (string line in block.Lines)
            {
                string? prints = Outputs.FirstOrDefault(output => line.StartsWith(output.Command, StringComparison.Ordinal)).Prints;
                Assert.True(prints is not null, $"add what `{line}` prints to {nameof(Outputs)}");
                ToolResult result =
                    await Tool.RunAsync("bash", ["-e", "-c", hasClients ? line : WithoutClients(line)], environment, folder: folder);
                Assert.True(result.ExitCode == 0 && Regex.IsMatch(result.Output + result.Error, prints), $"{line}: {result.All}");
            }
        }
        Directory.Delete(folder, recursive: true);
        // The pages share a cluster, and the pods of one page would change the plan of another.
        await small.Cluster.Client.DeleteAsync($"{ClusterApi.Apps}/deployments/web", null, CancellationToken.None);
        await small.Cluster.Client.UntilAsync($"{ClusterApi.Core}/pods", pods => !pods.Items().Any(), "the pods of the page are gone");
    }

    private static string WithoutClients(string line) => $"kubectl() {{ exit 127; }}; etcdctl() {{ exit 127; }}\n{line}";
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
