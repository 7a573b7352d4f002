using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Suites;

/// <summary>What an administrator has of a cluster on a site. Steps that need no more run on any such cluster.</summary>
/// <param name="Profile">The file <c>client.json</c>.</param>
internal sealed record ClusterAccess(Site Site, KubernetesClient Client, string Profile)
{
    public static ClusterAccess Of(Site site, SiteCluster cluster) =>
        new(site, cluster.Client, Path.Combine(cluster.Folder, "client.json"));

    public Task<ToolResult> HiveAsync(params string[] words) => RunAsync([Tool.Hive, "--profile", Profile, .. words]);

    /// <summary>Runs a command line in which <c>hive</c> is the administrator's command.</summary>
    public Task<ToolResult> ShellAsync(string line) =>
        RunAsync(["sh", "-c", $$"""profile=$1; hive() { "$0" --profile "$profile" "$@"; }; {{line}}""", Tool.Hive, Profile]);

    private Task<ToolResult> RunAsync(string[] command) => Tool.RunAsync("nsenter", [$"--net={Site.Place(Site.Client)}", .. command]);
}
