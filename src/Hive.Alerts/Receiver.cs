using System.Text.Json.Serialization;
using Hive.Objects;

namespace Hive.Alerts;

/// <summary>A place that gets messages. It is one entry of the Secret <see cref="SecretName"/>.</summary>
/// <param name="Url">May hold a user and a password.</param>
/// <param name="Token">A bearer token, or the password of the URL's user.</param>
/// <param name="To">Mail addresses, separated by commas.</param>
/// <param name="Authority">Certificates in PEM. Empty for the machine's authorities.</param>
/// <param name="Warnings">It also gets the warnings in namespaces.</param>
/// <param name="Details">It also gets <see cref="Alert.Details"/>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record Receiver(
    string Kind, string Url, string Token = "", string To = "", string From = "", string Authority = "", bool Warnings = false,
    bool Details = false)
{
    public const string SecretNamespace = "kube-system", SecretName = "hive-alerts";
    public const string Webhook = "webhook", Ntfy = "ntfy", Slack = "slack", Alertmanager = "alertmanager", Mail = "mail";
    public const string Heartbeat = "heartbeat";

    /// <summary>Mail with TLS from the start, with STARTTLS, and without TLS.</summary>
    public const string Smtps = "smtps", Smtp = "smtp", PlainSmtp = "smtp+plain";

    public static readonly IReadOnlyList<string> Kinds = [Webhook, Ntfy, Slack, Alertmanager, Mail, Heartbeat];

    [JsonIgnore]
    public string Name { get; private init; } = "";

    /// <summary>An entry that cannot be read becomes a receiver with a <see cref="Problem"/>, so that it is reported.</summary>
    public static Receiver[] AllOf(Secret secret) =>
    [
        .. secret.Data.Select(entry =>
            (AlertJson.Read(entry.Value.Span.ToArray(), AlertJson.Default.Receiver) ?? new("", "")).Named(entry.Key)),
    ];

    public Receiver Named(string name) => this with { Name = name };

    public bool Wants(Topic topic) =>
        Kind != Heartbeat && (Warnings || !topic.IsWarning || topic.HasDeadline || topic.Namespace.Length == 0);

    public string[] Recipients() => To.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns null if the URL has no user and no password.</summary>
    public (string User, string Password)? Login() => new Uri(Url).UserInfo.Split(':', 2) switch
    {
        [var user, var password] => (Uri.UnescapeDataString(user), Uri.UnescapeDataString(password)),
        [{ Length: > 0 } user] => (Uri.UnescapeDataString(user), Token),
        _ => null,
    };

    /// <summary>Says what is wrong, without quoting a value. Returns null if the receiver can be called.</summary>
    public string? Problem()
    {
        if (Kind.Length == 0) return "it must be a JSON object with kind and url, and only the fields that `hive alert add` writes";
        if (!Kinds.Contains(Kind)) return $"its kind must be one of {string.Join(", ", Kinds)}";
        if (Names.Subdomain(Name) is not null) return "its name must consist of small letters, digits and dashes";
        string[] schemes = Kind == Mail ? [Smtp, Smtps, PlainSmtp] : ["https", "http"];
        if (!Uri.TryCreate(Url, UriKind.Absolute, out Uri? url) || !schemes.Contains(url.Scheme) || url.Host.Length == 0)
        {
            if (url is null && Url.Count(letter => letter == '@') > 1) return "an @ in its user or password must be written as %40";
            return $"its address must begin with {string.Join(" or ", schemes.Select(scheme => scheme + "://"))} and name a host";
        }
        if (Token.Any(char.IsControl)) return "its token must be one line";
        if (Token.Length > 0 && url.UserInfo.Contains(':')) return "it has both a password in its address and a token; give one of them";
        if (Authority.Length > 0 && OidcSettings.Authority.Check(Authority) is not null) return "its authority must be certificates in PEM";
        if (Kind == Mail) return MailProblem(url);
        if (Kind == Ntfy && url.AbsolutePath == "/") return "its address must end with the topic, as in https://ntfy.sh/TOPIC";
        return To.Length + From.Length > 0 ? "only mail has --to and --from" : null;
    }

    /// <summary>Leaves the address out.</summary>
    public override string ToString() => Name;

    private string? MailProblem(Uri url)
    {
        bool hasRecipients = Recipients().Length > 0 && Recipients().All(Names.IsMailAddress);
        if (!hasRecipients) return "mail needs --to with addresses such as ada@example.com";
        if (From.Length > 0 && !Names.IsMailAddress(From)) return "--from must be an address such as hive@example.com";
        if (Token.Length > 0 && Login() is null) return "a password needs a user, as in smtp://USER@HOST";
        return url.Scheme == PlainSmtp && Login() is not null ? "a password needs TLS; use smtp:// or smtps://" : null;
    }
}
