using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary>
/// <c>hive token create|list|revoke</c>: tokens with which machines join the cluster. Stored as
/// Secrets in kube-system, as in Kubernetes.
/// </summary>
internal static class TokenCommands
{
    private const string Secrets = "/api/v1/namespaces/kube-system/secrets", SecretType = "bootstrap.kubernetes.io/token",
        NamePrefix = "bootstrap-token-";
    private const string Letters = "abcdefghijklmnopqrstuvwxyz0123456789";
    private const int IdLength = 6, SecretLength = 16;

    public static Command Create() => new("token", "Create, list and revoke tokens with which machines join the cluster")
    {
        CreateToken(),
        List(),
        Revoke(),
    };

    private static Command CreateToken()
    {
        var life = new Option<string?>("--ttl")
        {
            Description = "How long the token is valid, for instance 30m or 48h (default: 24h, for a queen 1h)",
        };
        var queen = new Option<bool>("--queen")
        {
            Description =
                "For a machine that becomes a queen. Such a token works once, and gives full access to the cluster: keep it secret",
        };
        var about = new Option<string>("--description") { Description = "What the token is for", DefaultValueFactory = _ => "" };
        var command = new Command("create", "Create a token, and print the command for the new machine") { life, queen, about };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            bool forQueen = parsed.GetValue(queen);
            string lasts = parsed.GetValue(life) ?? (forQueen ? "1h" : "24h");
            TimeSpan span = DurationText.Read(lasts, life.Name);
            if (span == TimeSpan.Zero) throw new UsageException("--ttl must be longer than 0s");
            string authority = AuthorityOf(context);
            string id = RandomNumberGenerator.GetString(Letters, IdLength), secret = RandomNumberGenerator.GetString(Letters, SecretLength);
            DateTimeOffset until = TimeProvider.System.GetUtcNow() + span;
            var made = new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = NamePrefix + id },
                ["type"] = SecretType,
                ["stringData"] = new JsonObject
                {
                    ["token-id"] = id,
                    ["token-secret"] = secret,
                    ["description"] = parsed.GetValue(about) ?? "",
                    ["expiration"] = Time.From(until).ToString(),
                    ["usage-bootstrap-authentication"] = "true",
                },
            };
            if (forQueen) made["stringData"]!["auth-extra-groups"] = Caller.QueenBootstrappers;
            ApiAnswer answer = await context.Client.CreateAsync(Secrets, made, cancellation);
            if (!answer.Ok) return CommandContext.Complain(answer, "token");
            string queens = string.Join(',', context.Settings.Queens.Select(queen => new Uri(queen).Authority));
            ShellCommand role = forQueen ? ShellCommand.Of($"--queen") : ShellCommand.None;
            Console.WriteLine(ShellCommand.Of($"hive join {queens} {role} --token {id}.{secret} --authority {authority}"));
            if (context.Settings.Queens.All(queen => new Uri(queen).IsLoopback))
            {
                await Console.Error.WriteLineAsync(
                    "The queens can be reached only from this machine. For other machines, change the addresses of the queens in the cluster file.");
            }
            return 0;
        }));
        return command;
    }

    private static Command List()
    {
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("list", "Show all tokens, without their secret part") { form };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            ApiAnswer answer = await context.Client.GetAsync(
                $"{Secrets}?fieldSelector={Uri.EscapeDataString("type=" + SecretType)}", cancellation);
            if (!answer.Ok) return CommandContext.Complain(answer, "tokens");
            DateTimeOffset now = TimeProvider.System.GetUtcNow();
            JsonObject[] tokens = [.. (answer.Body?["items"] as JsonArray ?? []).OfType<JsonObject>()
                .Select(secret => Describe(secret, now))];
            var list = new JsonObject { ["tokens"] = new JsonArray([.. tokens]) };
            if (Output.TryWrite(Output.ParseForm(parsed.GetValue(form) ?? "table"), list)) return 0;
            Output.Columns(Console.Out, ["ID", "MAKES", "EXPIRES", "STATE", "DESCRIPTION"],
                [.. tokens.Select(t => (IReadOnlyList<string>)[$"{t["id"]}", $"{t["makes"]}", $"{t["expires"]}", $"{t["state"]}",
                    $"{t["description"]}"])]);
            return 0;
        }));
        return command;
    }

    private static Command Revoke()
    {
        var token = new Argument<string>("token") { Description = "The token, or its id (the six characters before the dot)" };
        var command = new Command("revoke", "Revoke a token. Machines that already joined with it stay in the cluster") { token };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string id = IdOf(parsed.GetValue(token) ?? "");
            ApiAnswer answer = await RevokeAsync(context, id, cancellation);
            if (answer.Code == 404) throw new UsageException($"there is no token {id}; `hive token list` shows all");
            if (!answer.Ok) return CommandContext.Complain(answer, id);
            Console.WriteLine($"token {id} revoked");
            return 0;
        }));
        return command;
    }

    /// <summary>Revokes a token.</summary>
    /// <param name="token">The token or its id.</param>
    public static Task<ApiAnswer> RevokeAsync(CommandContext context, string token, CancellationToken cancellation) =>
        context.Client.DeleteAsync($"{Secrets}/{NamePrefix}{Uri.EscapeDataString(IdOf(token))}", null, cancellation);

    private static string IdOf(string token) => token.Split('.')[0];

    private static JsonObject Describe(JsonObject secret, DateTimeOffset now)
    {
        string Text(string key) => (string?)secret["data"]?[key] is { } value
            ? Encoding.UTF8.GetString(Convert.FromBase64String(value))
            : "";
        string until = Text("expiration");
        bool expired = DateTimeOffset.TryParse(until, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset end)
            && end <= now;
        return new JsonObject
        {
            ["id"] = Text("token-id"),
            ["makes"] = Text("auth-extra-groups").Split(',').Contains(Caller.QueenBootstrappers) ? "queen" : "drone",
            ["expires"] = until.Length == 0 ? "never" : until,
            ["state"] = expired ? "expired" : "valid",
            ["description"] = Text("description"),
        };
    }

    private static string AuthorityOf(CommandContext context)
    {
        if (context.Settings.ReadOwnAuthority() is not { } pem)
        {
            throw new UsageException("the client profile contains no certificate authority, so a new machine could not verify the queens");
        }
        using X509Certificate2 authority = X509Certificate2.CreateFromPem(pem);
        return AuthorityHash.Of(authority);
    }
}
