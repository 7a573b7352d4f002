using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;

namespace Hive.TestKit;

/// <summary>Runs etcdctl against one endpoint.</summary>
public sealed class Etcdctl(string endpoint, IReadOnlyList<string> credentials)
{
    private static readonly Dictionary<string, string> Environment = new(StringComparer.Ordinal) { ["ETCDCTL_API"] = "3" };

    public string Endpoint { get; } = endpoint;

    /// <summary>The etcd API of one queen, with the client certificate of the cluster.</summary>
    public static Etcdctl Of(TestCluster cluster, string queen) => new("https://" + cluster.EtcdAddress(queen), Credentials(cluster.Pki));

    /// <summary>The etcd API of one queen without TLS.</summary>
    public static Etcdctl Plain(TestCluster cluster, string queen) => new("http://" + cluster.EtcdAddress(queen, plain: true), []);

    /// <summary>Arguments with the administrator's certificate of a cluster.</summary>
    public static string[] Credentials(string pki) =>
    [
        "--cacert", Path.Combine(pki, "ca.crt"), "--cert", Path.Combine(pki, "admin.crt"), "--key", Path.Combine(pki, "admin.key"),
    ];

    /// <summary>Runs a command until it ends.</summary>
    public Task<ToolResult> RunAsync(string[] arguments, string? input = null) =>
        Tool.RunAsync("etcdctl", All(arguments), Environment, input);

    /// <summary>Starts a command that runs until it is killed, such as a watch or a lock.</summary>
    public Process Start(params string[] arguments) => Tool.Start("etcdctl", All(arguments), Environment);

    /// <summary>Returns the output. Fails if the command fails.</summary>
    public async Task<string> MustAsync(params string[] arguments)
    {
        ToolResult result = await RunAsync(arguments);
        return result.ExitCode == 0
            ? result.Output
            : throw new InvalidOperationException($"etcdctl {string.Join(' ', arguments)}: {result.All}");
    }

    /// <summary>Waits, without etcdctl, until the endpoint answers a request over HTTP as awaited.</summary>
    public Task UntilAsync(string path, JsonObject? post = null, Func<string, bool>? condition = null, Func<string>? log = null)
    {
        string? certificate = credentials.SkipWhile(word => word != "--cert").ElementAtOrDefault(1);
        SocketsHttpHandler handler = Probe.Handler(Path.ChangeExtension(certificate, null));
        return Probe.UntilAsync(Endpoint + path, condition, post?.ToJsonString(), handler, log);
    }

    /// <summary>Waits until exactly this number of keys have a prefix.</summary>
    public Task UntilKeysAsync(string prefix, int count) => UntilAsync(
        "/v3/kv/range", new JsonObject { ["key"] = Base64(prefix), ["range_end"] = Base64(prefix[..^1] + (char)(prefix[^1] + 1)) },
        answer => (JsonNode.Parse(answer)!["kvs"]?.AsArray().Count ?? 0) == count);

    /// <summary>Writes a key again and again until a condition holds.</summary>
    public Task PutUntilAsync(string key, string value, Func<bool> condition) =>
        UntilAsync("/v3/kv/put", new JsonObject { ["key"] = Base64(key), ["value"] = Base64(value) }, _ => condition());

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private IEnumerable<string> All(string[] arguments) =>
        [.. TestCluster.EtcdctlTimeouts, .. credentials, "--endpoints", Endpoint, .. arguments];
}
