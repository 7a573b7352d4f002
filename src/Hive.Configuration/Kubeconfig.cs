using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Objects.Yaml;

namespace Hive.Configuration;

/// <summary>Creates a kubeconfig that contains all certificates and keys.</summary>
internal static class Kubeconfig
{
    /// <param name="servers">Address of the API server for each context. The first context is the
    /// current one.</param>
    /// <param name="user">Name of the user with the profile's credentials.</param>
    /// <param name="namespace">Namespace of each context. Null: the client's default.</param>
    /// <param name="credentials">The user's entry. Null: the credentials of the profile.</param>
    public static string Write(
        IReadOnlyList<(string Context, string Server)> servers, string user, ClientProfile profile, string? @namespace = null,
        JsonObject? credentials = null)
        => YamlWriter.Write(new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Config",
            ["current-context"] = servers[0].Context,
            ["clusters"] = new JsonArray(
                [.. servers.Select(server => (JsonNode)new JsonObject
                {
                    ["name"] = server.Context,
                    ["cluster"] = Cluster(server.Server, profile),
                })]),
            ["contexts"] = new JsonArray(
                [.. servers.Select(server => (JsonNode)new JsonObject
                {
                    ["name"] = server.Context,
                    ["context"] = Context(server.Context, user, @namespace),
                })]),
            ["users"] = new JsonArray(new JsonObject { ["name"] = user, ["user"] = credentials ?? User(profile) }),
        });

    private static JsonObject Cluster(string server, ClientProfile profile)
    {
        var cluster = new JsonObject { ["server"] = server };
        if (profile.ReadAuthority() is { } authority) cluster["certificate-authority-data"] = Base64(authority);
        return cluster;
    }

    private static JsonObject Context(string name, string user, string? @namespace)
    {
        var context = new JsonObject { ["cluster"] = name, ["user"] = user };
        if (@namespace is not null) context["namespace"] = @namespace;
        return context;
    }

    public static JsonObject User(ClientProfile profile)
    {
        var user = new JsonObject();
        if (profile.ReadCertificate() is { } certificate) user["client-certificate-data"] = Base64(certificate);
        if (profile.ReadKey() is { } key) user["client-key-data"] = Base64(key);
        if (profile.Token is { } token) user["token"] = token;
        return user;
    }

    private static string Base64(string pem) => Convert.ToBase64String(Encoding.UTF8.GetBytes(pem));
}
