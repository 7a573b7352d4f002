using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Certificates;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.Terminal;

namespace Hive.Commands.Logins;

/// <summary>A person who is to get a client certificate, by a signing request that the caller approves.</summary>
/// <param name="Role">A cluster role that is bound to the person. Null: none.</param>
/// <param name="Namespace">Where the role holds. Null: everywhere.</param>
internal sealed record Person(string Name, string[] Groups, TimeSpan Life, string? Role, string? Namespace)
{
    private const string Requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests", Rbac = "rbac.authorization.k8s.io";
    private const string UsualLife = "90d";
    private static readonly TimeSpan ShortestLife = TimeSpan.FromMinutes(10), LongestLife = TimeSpan.FromDays(3650);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30), Pause = TimeSpan.FromMilliseconds(100);

    private static readonly Option<string?> User = new("--user") { Description = "With a new certificate for this person" };
    private static readonly Option<string[]> Group = new("--group") { Description = "A group of the person; can be repeated" };
    private static readonly Option<string?> For = new("--for") { Description = $"How long the certificate lasts (default: {UsualLife})" };

    private static readonly Option<string?> Grant = new("--role")
    {
        Description = "Give the person a cluster role, such as view, edit or cluster-admin, in the namespace of -n, or with -A everywhere",
    };

    public static IEnumerable<Option> Options =>
        [User, Group, For, Grant, CommandContext.AllNamespaces, NamespaceConfiner.Confine, NamespaceConfiner.Yes];

    /// <summary>Null without <c>--user</c>.</summary>
    /// <exception cref="UsageException">The options contradict each other.</exception>
    public static Person? Of(ParseResult parsed)
    {
        if (parsed.GetValue(User) is not { } name)
        {
            Option? stray = Options.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false });
            return stray is null ? null : throw new UsageException($"{stray.Name} needs --user NAME");
        }
        string[] groups = parsed.GetValue(Group) ?? [];
        if (groups.Append(name).FirstOrDefault(text => text.Length == 0 || text != text.Trim() || text.Any(char.IsControl)) is { } odd)
        {
            throw new UsageException($"\"{TerminalText.Escape(odd)}\" cannot be the name of a user or group");
        }
        TimeSpan life = DurationText.Read(parsed.GetValue(For) ?? UsualLife, For.Name);
        if (life < ShortestLife || life > LongestLife)
        {
            throw new UsageException("--for needs a duration from 10m to 3650d, such as 12h or 30d");
        }
        string? role = parsed.GetValue(Grant), space = parsed.GetValue(CommandContext.Namespace);
        bool everywhere = parsed.GetValue(CommandContext.AllNamespaces);
        if (role is null && everywhere) throw new UsageException("-A needs --role NAME");
        if (role is not null && everywhere == space is not null) throw new UsageException("--role needs either -n NAMESPACE or -A");
        bool confines = parsed.GetValue(NamespaceConfiner.Confine) == true;
        if (confines && (role is null || space is null)) throw new UsageException("--confine needs --role NAME and -n NAMESPACE");
        if (!confines && parsed.GetValue(NamespaceConfiner.Yes)) throw new UsageException("--yes needs --confine");
        return new(name, groups, life, role, space);
    }

    /// <returns>Null after an error was printed.</returns>
    public async Task<IssuedCertificate?> EnrollAsync(KubernetesClient client, CancellationToken cancellation)
    {
        if (Role is not null)
        {
            // Kubernetes accepts a binding to a role that does not exist, so a mistyped one would go unnoticed.
            ApiAnswer role = await client.GetAsync($"/apis/{Rbac}/v1/clusterroles/{Uri.EscapeDataString(Role)}", cancellation);
            if (!role.Ok) return Refused(role);
        }
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        ApiAnswer asked = await client.CreateAsync(Requests, Request(key), cancellation);
        if (!asked.Ok) return Refused(asked);
        string path = $"{Requests}/{asked.Body?["metadata"]?["name"]}";
        ApiAnswer signed = await ApproveAsync(client, path, cancellation);
        await client.DeleteAsync(path, null, cancellation);
        if (!signed.Ok) return Refused(signed);
        if ((string?)signed.Body?["status"]?["certificate"] is not { } certificate)
        {
            await Console.Error.WriteLineAsync($"hive: {Failure(signed) ?? "no queen has signed in time; try again"}");
            return null;
        }
        if (Role is not null && !await TryBindAsync(client, cancellation)) return null;
        string pem = Encoding.UTF8.GetString(Convert.FromBase64String(certificate));
        await Console.Error.WriteLineAsync(Summary(pem));
        return new IssuedCertificate(pem, key.ExportPkcs8PrivateKeyPem());
    }

    private string Summary(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        string rights = Role is null ? "Role bindings say what this user may do; --role makes one"
            : $"The user has the role {Role} in {(Namespace is null ? "the whole cluster" : $"the namespace {Namespace}")}";
        return $"The certificate of {Name} lasts until {certificate.NotAfter.ToUniversalTime():u}. {rights}.";
    }

    private JsonObject Request(ECDsa key)
    {
        var subject = new X500DistinguishedNameBuilder();
        foreach (string group in Groups) subject.AddOrganizationName(group);
        subject.AddCommonName(Name);
        string pem = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        return new JsonObject
        {
            ["metadata"] = new JsonObject { ["generateName"] = "hive-kubeconfig-" },
            ["spec"] = new JsonObject
            {
                ["request"] = Convert.ToBase64String(Encoding.ASCII.GetBytes(pem)),
                ["signerName"] = SigningRules.Clients,
                ["usages"] = new JsonArray(KeyUsage.ClientAuth),
                ["expirationSeconds"] = (int)Life.TotalSeconds,
            },
        };
    }

    /// <summary>The request after a queen has signed or refused it, or after the time for that.</summary>
    private static async Task<ApiAnswer> ApproveAsync(KubernetesClient client, string path, CancellationToken cancellation)
    {
        var approved = new JsonObject { ["type"] = RequestConditionType.Approved, ["status"] = "True", ["reason"] = "HiveKubeconfig" };
        var patch = new JsonObject { ["status"] = new JsonObject { ["conditions"] = new JsonArray(approved) } };
        ApiAnswer answer = await client.PatchAsync(path + "/approval", patch, KubernetesClient.MergePatch, cancellation);
        for (TimeSpan waited = TimeSpan.Zero; waited < Patience; waited += Pause)
        {
            if (!answer.Ok || answer.Body?["status"]?["certificate"] is not null || Failure(answer) is not null) break;
            await Task.Delay(Pause, cancellation);
            answer = await client.GetAsync(path, cancellation);
        }
        return answer;
    }

    private static string? Failure(ApiAnswer request) => (string?)(request.Body?["status"]?["conditions"] as JsonArray ?? [])
        .FirstOrDefault(condition => (string?)condition?["type"] == RequestConditionType.Failed)?["message"];

    /// <summary>False after an error was printed. A binding of an earlier call is kept if it still gives the role.</summary>
    private async Task<bool> TryBindAsync(KubernetesClient client, CancellationToken cancellation)
    {
        string bindings = Namespace is null ? "clusterrolebindings" : $"namespaces/{Uri.EscapeDataString(Namespace)}/rolebindings";
        // The name of a binding cannot have a slash or a percent sign.
        string path = $"/apis/{Rbac}/v1/{bindings}", name = $"user:{Name.Replace('/', '|').Replace('%', '^')}:{Role}";
        var role = new JsonObject { ["apiGroup"] = Rbac, ["kind"] = "ClusterRole", ["name"] = Role };
        var user = new JsonObject { ["apiGroup"] = Rbac, ["kind"] = "User", ["name"] = Name };
        ApiAnswer answer = await client.CreateAsync(path,
            new() { ["metadata"] = new JsonObject { ["name"] = name }, ["roleRef"] = role, ["subjects"] = new JsonArray(user) },
            cancellation);
        if (answer.Reason == "AlreadyExists") answer = await client.GetAsync($"{path}/{Uri.EscapeDataString(name)}", cancellation);
        if (!answer.Ok) return CommandContext.Complain(answer, name) == 0;
        if (JsonNode.DeepEquals(answer.Body?["roleRef"], role)
            && (answer.Body?["subjects"] as JsonArray ?? []).Any(subject => JsonNode.DeepEquals(subject, user)))
        {
            return true;
        }
        await Console.Error.WriteLineAsync(TerminalText.Escape(
            $"hive: the binding {name} exists, and does not give {Name} the role {Role}; delete it, or leave --role out"));
        return false;
    }

    private IssuedCertificate? Refused(ApiAnswer answer)
    {
        CommandContext.Complain(answer, Name);
        return null;
    }
}
