using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Api.Authentication.Oidc;
using Hive.Api.Dashboard;
using Hive.Api.Limits;
using Hive.Backups;
using Hive.Client.Connections;
using Hive.Commands.Applying;
using Hive.Commands.Backup;
using Hive.Configuration;
using Hive.Context;
using Hive.Drone.Shell;
using Hive.Hosting;
using Hive.Hosting.AsEtcd;
using Hive.Images.Registries;
using Hive.Network.Ingresses.Guards;
using Hive.Objects;
using Hive.Platform.Certificates;

namespace Hive.Tests.UsersText;

/// <summary>How a reader gets its file.</summary>
internal enum Delivery { Path, Folder, Bytes }

/// <param name="Expected">The result for <paramref name="Clean"/>.</param>
/// <param name="Comment">What begins a comment. Null if the format has none.</param>
/// <param name="Read">Gets a path. Returns what the product has understood, or its error.</param>
internal sealed record FileReader(string Clean, string Expected, string? Comment, Delivery By, Func<string, string?> Read)
{
    public string FileName { get; init; } = "file.yaml";
}

/// <summary>Every reader of users' text files. The first word of a key is the reader's source file.</summary>
internal static class FileReaders
{
    /// <summary>A value that has other bytes in Windows-1252.</summary>
    public const string Word = "Größe";

    private const string Map = $"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  k: {Word}\n";
    private const string MapAsJson = $$$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"k":"{{{Word}}}"}}""";
    private const string Maps = $"{Map}---\napiVersion: v1\nkind: List\nitems:\n- {MapAsJson}\n";
    private const string Pod = "version: v0\nname: a\ncontainers:\n- name: a\n  image: a\n  args:\n  - " + Word;
    private const string Policy = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n- level: None\n  users:\n  - " + Word;
    private const string Hash = "$apr1$TR3biBjt$s6nfV9FmDdSg6PgbGbKF41";
    private const string Cluster = $$"""
        { "name": "a", "data": "{{Word}}",
          "queens": [{ "name": "q", "peer": "127.0.0.1:12380", "etcd": "127.0.0.1:12379", "api": "127.0.0.1:16443" }] }
        """;

    private static readonly CertificateAuthority Authority = CertificateAuthority.Create("a", DateTimeOffset.UtcNow);
    private static readonly string Pem = Authority.CertificatePem, Pair = $"{Pem}\n{Authority.PrivateKeyPem}", Print = PrintOf(Pem);

    public static readonly Dictionary<string, FileReader> All = new()
    {
        ["Manifests"] = new(Maps, Word + Word, "#", Delivery.Folder, Applied),
        ["Manifests in JSON"] = new(MapAsJson, Word, null, Delivery.Folder, Applied),
        ["Manifests of Compose"] = new(ComposeWith(Word), Word, "#", Delivery.Bytes, path => Composed(path)),
        ["LocalProjectFiles"] = new($"A=1\nWORD={Word}", Word, "#", Delivery.Path, OfEnvFile),
        ["PastedManifests"] = new(Maps, Word + Word, "#", Delivery.Bytes, Pasted),
        ["ManifestFolder"] = new(Pod, Word, "#", Delivery.Folder, StaticPod),
        ["ClusterFileReader"] = new(Cluster, Word, "//", Delivery.Path, path => ClusterFileReader.Load(path, _ => { }).Data),
        ["KubernetesHost"] = new(Policy, Word, "#", Delivery.Path, path => KubernetesHost.LoadPolicy(path).Rules[0].Users[0]),
        ["EtcdConfigFile"] = new($"name: a\ndata-dir: {Word}", Word, "#", Delivery.Path, path => Flags("--config-file", path)["data-dir"]),
        ["EtcdTls"] = new(Pem, Print, "#", Delivery.Path,
            path => new EtcdTls(Flags("--trusted-ca-file", path), "", _ => { }).Authorities("trusted-ca-file")![0].Thumbprint),
        ["CertificateFiles"] = new(Pair, Print, "#", Delivery.Path,
            path => new CertificateFiles(path, path, _ => { }).Current.TargetCertificate.Thumbprint),
        ["RegistryAccess"] = new(Pem, Print, "#", Delivery.Folder, OfRegistry) { FileName = "ca.crt" },
        ["ForeignTrust"] = new(Pem, Print, "#", Delivery.Bytes,
            path => ForeignTrust.OfBundle(File.ReadAllBytes(path)).Anchors[0].Thumbprint),
        ["IngressCertificate"] = new(Pem, Print, "#", Delivery.Bytes,
            path => PrintOf(IngressCertificate.TextOf(SecretOf("tls.crt", path), "tls.crt"))),
        ["ClientProfile"] = new($$"""{"queens":["https://127.0.0.1:1"],"namespace":"{{Word}}"}""", Word, null, Delivery.Path,
            path => ClientProfile.Load(path).Namespace),
        ["ClientProfile for certificates"] = new(Pair, Print, "#", Delivery.Path, path =>
            new ClientProfile { AuthorityFile = path, CertificateFile = path, KeyFile = path }.LoadCredentials().Authority!.Thumbprint),
        ["KubeconfigReader"] = new(KubeconfigWith("token: a"), Word, "#", Delivery.Path,
            path => new KubeconfigReader([path]).Open(null).Profile.Namespace),
        ["KubeconfigReader for tokenFile"] = new("a.b", "a.b", null, Delivery.Path, path => ProfileOf(path, $"tokenFile: {path}").Token),
        ["KubeconfigReader for embedded files"] = new(Pem, Print, "#", Delivery.Bytes, path =>
            PrintOf(ProfileOf(path, $"client-certificate-data: {Convert.ToBase64String(File.ReadAllBytes(path))}").CertificatePem!)),
        ["ContainerSpecs"] = new("{\n\"defaultAction\": \"SCMP_ACT_LOG\"\n}", "SCMP_ACT_LOG", null, Delivery.Path, Seccomp),
        ["PasswordFile"] = new($"ann:{Hash}\nbob:{Hash}", Hash + Hash, "#", Delivery.Bytes, Passwords),
        ["PullSecrets"] = new($$"""{"r.example": {"username": "ann", "password": "{{Word}}"} }""", Word, null, Delivery.Bytes, PullLogin),
        ["ClientSecret"] = new(Word, Word, null, Delivery.Bytes,
            path => ClientSecret.TryRead(File.ReadAllBytes(path), out string? secret) ? secret : ClientSecret.Undecodable),
        ["ReceiverCommands"] = new(Word, Word, null, Delivery.Path, Commands.Alerting.ReceiverCommands.ReadLine),
        ["RepositoryOptions"] = new("sesame", "sesame", null, Delivery.Path, path => Repository(path).TextOf(RepositoryAccess.Password)),
    };

    /// <summary>Sources that get a user's bytes and have no row, each with the reason.</summary>
    public static readonly Dictionary<string, string> Others = new()
    {
        ["ArchiveCommands"] = "an archive is no text",
        ["SnapshotFile"] = "a snapshot is no text",
        ["ManagedProgram"] = "an assembly is no text",
        ["GivenPrograms"] = "an executable is no text",
        ["SecretInput"] = "a secret may be binary, so no encoding is wrong",
        ["KvCommands"] = "a value is stored byte for byte",
        ["BackupRun"] = "it copies the policy that KubernetesHost reads",
        ["YamlText"] = "it decodes requests, which kubectl has written",
        ["UserFile"] = "the rows use it",
    };

    public static ClientProfile ProfileOf(string beside, string user)
    {
        File.WriteAllText(beside + ".config", KubeconfigWith(user));
        return new KubeconfigReader([beside + ".config"]).Open(null).Profile;
    }

    public static RepositoryAccess Repository(string path) => RepositoryOptions.Given(
        RepositoryOptions.WithCredentials(new Command("enable")).Parse(["--password-file", path]), path + ".backups", isForQueens: false);

    public static string PullLogin(string path)
    {
        var logins = new PullSecrets();
        _ = ImageReference.TryParse("r.example/a", out ImageReference image);
        return logins.Add(SecretOf(".dockercfg", path)) ?? logins.For(image)[0].Password;
    }

    private static string KubeconfigWith(string user) => $$"""
        current-context: a
        contexts:
        - { name: a, context: { cluster: a, user: a, namespace: {{Word}} } }
        clusters:
        - { name: a, cluster: { server: "https://127.0.0.1:1" } }
        users:
        - name: a
          user:
            {{user}}
        """;

    private static string ComposeWith(string user) => $"name: a\nservices:\n  a:\n    image: a\n    user: {user}";

    private static string Composed(string path, params string[] options)
    {
        ParseResult parsed = ConvertCommand.Create().Parse(["-f", path, .. options]);
        return $"{GivenFiles.Read(parsed, [path]).Project!.Source.ToJson()["services"]!["a"]!["user"]}";
    }

    private static string OfEnvFile(string path)
    {
        File.WriteAllText(path + ".compose", ComposeWith("$WORD"));
        return Composed(path + ".compose", "--env-file", path);
    }

    private static string Applied(string path) => Values(Manifests.Load([Path.GetDirectoryName(path)!]).Select(one => one.Document));

    private static string Pasted(string path) =>
        PastedManifests.Read(File.ReadAllBytes(path), new ApiLimits()).TryGet(out JsonObject? answer, out var error)
            ? Values(answer["items"]!.AsArray())
            : error.Message;

    private static string Values(IEnumerable<JsonNode?> maps) => string.Concat(maps.Select(map => map!["data"]!["k"]));

    private static string StaticPod(string path)
    {
        var log = new KeptLog();
        var pods = new ManifestFolder(Path.GetDirectoryName(path)!, "n", log).Look();
        return pods is [var only] ? only.Pod.Spec.Containers[0].Args[0] : log.Lines.Single().Text;
    }

    private static string OfRegistry(string path) => RegistryAccess.AuthoritiesIn(Path.GetDirectoryName(path))[0].Thumbprint;

    private static string? Seccomp(string path)
    {
        var profile = new SeccompProfile { Type = SeccompProfileType.Localhost, LocalhostProfile = Path.GetFileName(path) };
        return ContainerSpecs.LoadSeccomp(Path.GetDirectoryName(path)!, profile, out string? calls)
            ?? (string?)JsonNode.Parse(calls!)!["defaultAction"];
    }

    private static string Passwords(string path)
    {
        PasswordFile file = new PasswordSecret(SecretOf("auth", path)).FileOf(new("a", IsMap: false, ""))!;
        return file.Unusable > 0 ? $"{file.Unusable} unusable lines" : file.HashOf("ann") + file.HashOf("bob");
    }

    private static Secret SecretOf(string key, string path) => new() { Data = OrdinalMap<Bytes>.Empty.With(key, File.ReadAllBytes(path)) };

    private static EtcdFlags Flags(params string[] words) => EtcdFlags.Read(words, new Dictionary<string, string>());

    private static string PrintOf(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.Thumbprint;
    }
}
