using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Platform;

namespace Hive.Context;

/// <summary>Reads a context of kubeconfig files. Of entries with the same name, the first counts, as for kubectl.</summary>
/// <exception cref="UsageException">A file is no kubeconfig.</exception>
internal sealed class KubeconfigReader(IEnumerable<string> files)
{
    private static readonly YamlBounds Bounds = new(Nodes: 100_000, ObjectLimits.Depth, Characters: 16 << 20);

    /// <summary>The fields of clusters and users that a client profile can express.</summary>
    public static readonly string[] Honoured =
    [
        "server", "certificate-authority", "certificate-authority-data", "client-certificate", "client-certificate-data", "client-key",
        "client-key-data", "token", "tokenFile", "extensions", "disable-compression",
    ];

    private readonly List<(string File, JsonObject Content)> _files = [.. files.Select(file => (file, Parse(file)))];

    private string Names => string.Join(", ", _files.Select(file => file.File));

    /// <param name="name">Null: the current context.</param>
    /// <exception cref="UsageException">The context is missing, or needs something that Hive's client cannot do.</exception>
    public Connection Open(string? name) => Open(name, Honoured, "--context").Connection;

    /// <summary>For a caller that carries out further fields itself. It gets those of the context's cluster and user.</summary>
    /// <param name="option">The option that chooses the context.</param>
    public (Connection Connection, JsonObject Cluster, JsonObject User) Open(string? name, string[] honoured, string option)
    {
        name ??= _files.Select(file => Text(file.Content, "current-context")).FirstOrDefault(text => text is not null)
            ?? throw new UsageException($"{Names}: there is no current context; choose one with {option}");
        Entry context = Find("context", name);
        Entry cluster = Checked(Find("cluster", Text(context.Fields, "cluster") ?? ""), honoured);
        Entry user = Text(context.Fields, "user") is { } login ? Checked(Find("user", login), honoured) : context with { Fields = [] };
        Uri server = ServerOf(cluster)
            ?? throw new UsageException($"{cluster.File}: the cluster \"{cluster.Name}\" needs server: https://HOST:PORT");
        var profile = new ClientProfile
        {
            Queens = [server.GetLeftPart(UriPartial.Authority)],
            Namespace = Text(context.Fields, "namespace") ?? "default",
            AuthorityFile = PathOf(cluster, "certificate-authority"),
            AuthorityPem = Decode(cluster, "certificate-authority-data"),
            CertificateFile = PathOf(user, "client-certificate"),
            CertificatePem = Decode(user, "client-certificate-data"),
            KeyFile = PathOf(user, "client-key"),
            KeyPem = Decode(user, "client-key-data"),
            Token = PathOf(user, "tokenFile") is { } file ? UserFile.ReadText(file).Trim() : Text(user.Fields, "token")?.Trim(),
        };
        // The kubeconfigs that Hive writes have a cluster for each queen. A bundle of authorities may serve several clusters.
        bool hasOneAuthority = profile.AuthorityPem is { } pem && pem.AsSpan().Count("-----BEGIN") <= 1;
        // A cluster that was restored from a backup has the authority of its original, but a file of its own.
        IEnumerable<string> others = Entries("cluster").Where(other => other.File == cluster.File)
            .Where(other => hasOneAuthority
                && Text(other.Fields, "certificate-authority-data") == Text(cluster.Fields, "certificate-authority-data"))
            .Select(ServerOf).OfType<Uri>().Where(other => other.AbsolutePath == server.AbsolutePath)
            .Select(other => other.GetLeftPart(UriPartial.Authority));
        profile = profile with { Queens = [.. profile.Queens.Union(others)] };
        bool needsLogin = LoginPlugin.IsPlugin(user.Fields["exec"]);
        return (new(profile, cluster.File, server.AbsolutePath.TrimEnd('/')) { NeedsLogin = needsLogin }, cluster.Fields, user.Fields);
    }

    /// <summary>Returns the full form of a path that stands in a kubeconfig.</summary>
    /// <exception cref="UsageException">No file can have this path.</exception>
    public static string Resolve(string path, string kubeconfig)
    {
        if (path.Contains('\0')) throw new UsageException($"{kubeconfig}: a path has a zero byte; remove it");
        return Path.GetFullPath(path, Path.GetDirectoryName(Path.GetFullPath(kubeconfig))!);
    }

    private static JsonObject Parse(string file)
    {
        YamlDocuments read = YamlReader.Read(UserFile.Read(file), Bounds, most: 1);
        if (read.Error is { } wrong) throw new UsageException($"{file}: line {wrong.Line}, column {wrong.Column}: {wrong.Message}");
        return read.Documents is [] or [null] ? [] : read.Documents[0] as JsonObject
            ?? throw new UsageException($"{file} is not a kubeconfig");
    }

    private static string? Text(JsonObject fields, string name) =>
        fields[name] is JsonValue value && $"{value}" is { Length: > 0 } text ? text : null;

    private static Uri? ServerOf(Entry cluster) =>
        Uri.TryCreate(Text(cluster.Fields, "server"), UriKind.Absolute, out Uri? server)
            && server.Scheme is "https" or "http" ? server : null;

    private static string? PathOf(Entry entry, string name) => Text(entry.Fields, name) is { } path ? Resolve(path, entry.File) : null;

    private static string? Decode(Entry entry, string name)
    {
        if (Text(entry.Fields, name) is not { } text) return null;
        byte[] bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out int length)
            ? UserText.Decode(bytes.AsSpan(0, length)).Text
            : throw new UsageException($"{entry.File}: {name} of \"{entry.Name}\" is not base64");
    }

    private static bool IsSet(JsonNode? value) =>
        value is not (JsonArray { Count: 0 } or JsonObject { Count: 0 }) && $"{value}" is not ("" or "false");

    private static Entry Checked(Entry entry, string[] honoured) =>
        entry.Fields.FirstOrDefault(pair => !honoured.Contains(pair.Key) && IsSet(pair.Value)
            && !(pair.Key == "exec" && LoginPlugin.IsPlugin(pair.Value))).Key is { } field
            ? throw new UsageException($"{entry.File}: \"{entry.Name}\" has {field}, which hive does not support; "
                + "use a context with the cluster's certificate authority, and a certificate or a token")
            : entry;

    private Entry Find(string section, string name) => Entries(section).FirstOrDefault(entry => entry.Name == name)
        ?? throw new UsageException(
            $"{Names}: there is no {section} \"{name}\"; there are: {string.Join(", ", Entries(section).Select(entry => entry.Name))}");

    private IEnumerable<Entry> Entries(string section) => _files.SelectMany(file => (file.Content[section + "s"] as JsonArray ?? [])
        .OfType<JsonObject>().Select(item => new Entry(file.File, Text(item, "name") ?? "", item[section] as JsonObject ?? [])));

    private sealed record Entry(string File, string Name, JsonObject Fields);
}
