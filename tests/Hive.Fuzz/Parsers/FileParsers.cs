using System.Text;
using Hive.Backups;
using Hive.Configuration;
using Hive.Context;
using Hive.Drone.Shell;
using Hive.Network.Ingresses.Guards;
using Hive.Objects;
using Hive.Objects.Yaml;
using static Hive.Fuzz.Parser;

namespace Hive.Fuzz.Parsers;

/// <summary>The files that users write, and those that they put into Secrets.</summary>
internal static class FileParsers
{
    private const string Kubeconfig = """
        current-context: c
        contexts:
        - name: c
          context: {cluster: k, user: u, namespace: n}
        clusters:
        - name: k
          cluster: {server: "https://127.0.0.1:6443/a", certificate-authority-data: YQ==}
        users:
        - name: u
          user: {token: t, client-key: key.pem, client-certificate-data: YQ==, exec: null}
        """;

    private const string Cluster = """
        {"name": "c", "data": "d", // a comment
         "queens": [{"name": "q", "peer": "127.0.0.1:2380", "etcd": "127.0.0.1:2379", "api": "127.0.0.1:6443"}],
         "drones": [{"name": "d", "listen": "127.0.0.1:10250", "runtime": "process", "labels": {"a": "b"}, "taints": ["a=b:NoSchedule"]}]}
        """;

    private static readonly BackupManifest Backup = new(
        1, new(DateTime.UnixEpoch, 1), [], null, new Dictionary<string, string> { ["ca.crt"] = "a" },
        [new("a", "b", "node", "part", 1, DateTime.UnixEpoch, "Delete")], ["problem"], [new("a", "b", default)]);

    private static readonly string[] Hashes =
    [
        "{PLAIN}p", "{SHA}" + Convert.ToBase64String(new byte[20]), "{SSHA}" + Convert.ToBase64String(new byte[24]),
        "$apr1$salt$" + new string('a', 22), "$5$rounds=1000$salt$" + new string('a', 43), "$6$salt$" + new string('a', 86),
        "$2y$04$" + new string('e', 53),
    ];

    public static IReadOnlyList<Parser> All { get; } =
    [
        OfFile("kubeconfig", Texts(Kubeconfig), file => new KubeconfigReader([file]).Open(null)),
        OfFile("cluster-file", Texts(Cluster), file => ClusterFileReader.Load(file, _ => { }, lookUp: _ => [])),
        new("manifests", Texts(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, labels: {b: c}}\n---\n# nothing\n",
            """{"apiVersion":"v1","kind":"List","items":[{"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}]}"""),
            bytes => ManifestFile.Read(UserText.Decode(bytes), new YamlBounds(100_000, ObjectLimits.Depth, 16 << 20))),
        new("password-file", Texts([.. Hashes.Select(hash => $"# users\nu:{hash}:remark\r\n")]), ReadPasswords),
        new("pull-secret", Texts("""{"auths":{"https://*.test:5/v2/a":{"auth":"dTpw"},"b":{"username":"u","password":"p"}}}"""),
            bytes => _ = new PullSecrets().Add(SecretWith(".dockerconfigjson", bytes))),
        Refusing<BackupException>("backup-manifest", [Backup.ToJson()], bytes =>
        {
            var manifest = BackupManifest.Read(Encoding.UTF8.GetString(bytes));
            _ = (manifest.Find("a", "b"), manifest.Claims?.Count(entry => entry.IsProblem));
        }),
    ];

    private static Parser OfFile(string name, byte[][] samples, Action<string> read) => Refusing<UsageException>(name, samples, bytes =>
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllBytes(file, bytes);
            read(file);
        }
        finally
        {
            File.Delete(file);
        }
    });

    private static void ReadPasswords(byte[] bytes)
    {
        var file = new PasswordFile(Encoding.Latin1.GetString(bytes).Split('\n'));
        if (file.HashOf("u") is { } hash) _ = PasswordHashes.Matches(bytes[^Math.Min(bytes.Length, 100)..], hash);
    }

    private static Secret SecretWith(string key, byte[] value) =>
        HiveJson.Read<Secret>(Encoding.UTF8.GetBytes($$$"""{"data":{"{{{key}}}":"{{{Convert.ToBase64String(value)}}}"}}""")).Value!;
}
