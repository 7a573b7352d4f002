using Microsoft.AspNetCore.Http;

namespace Hive.Etcd.Http;

/// <summary><c>/version</c>: the etcd version of the API, and Hive's own version.</summary>
internal sealed class VersionPage(EtcdServerOptions options)
{
    private static readonly string Hive = $"\"hive\":\"{HiveVersion.Text}\",\"hiveCommit\":\"{HiveVersion.Commit}\"";

    /// <summary>3.5.21 -> 3.5.0. Members of one cluster agree on the major and minor version only.</summary>
    public static string ClusterVersion(string version) => $"{StorageVersion(version)}.0";

    /// <summary>3.5.21 -> 3.5.</summary>
    public static string StorageVersion(string version) => version[..version.LastIndexOf('.')];

    public async Task ServeAsync(HttpContext http)
    {
        http.Response.ContentType = "application/json";
        var cluster = ClusterVersion(options.EtcdVersion);
        var storage = StorageVersion(options.EtcdVersion);
        await http.Response.WriteAsync(
            $$"""{"etcdserver":"{{options.EtcdVersion}}","etcdcluster":"{{cluster}}","storage":"{{storage}}.0",{{Hive}}}""");
    }
}
