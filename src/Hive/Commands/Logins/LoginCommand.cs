using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Context;
using Hive.Primitives;

namespace Hive.Commands.Logins;

/// <summary><c>hive login</c> and <c>hive logout</c>. The first is also kubectl's credential plugin.</summary>
internal static class LoginCommand
{
    public static Command Create()
    {
        var command = new Command(LoginPlugin.Name,
            "Log in at the cluster's OpenID Connect provider."
            + "\nWith a kubeconfig of `hive kubeconfig --oidc`, kubectl and hive do this when needed");
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(async () =>
        {
            if (Environment.GetEnvironmentVariable("KUBERNETES_EXEC_INFO") is not { } asked)
            {
                await LoginSession.OpenAsync(ClusterChoice.Of(parsed).Profile, isAnew: true, cancellation);
                return 0;
            }
            SavedLogin login = await LoginSession.OpenAsync(ClusterOf(asked), isAnew: false, cancellation);
            string end = login.End.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
            var status = new JsonObject { ["token"] = login.Token, ["expirationTimestamp"] = end };
            var credential = new JsonObject { ["apiVersion"] = LoginPlugin.PluginApi, ["kind"] = "ExecCredential", ["status"] = status };
            Console.WriteLine(credential.ToJsonString());
            return 0;
        }));
        return command;
    }

    public static Command Logout()
    {
        var command = new Command("logout", "Delete the saved tokens of `hive login` for the cluster");
        command.SetAction((parsed, _) => ErrorEdge.RunAsync(() =>
        {
            bool had = SavedLogin.Forget(SavedLogin.FolderOf(ClusterChoice.Of(parsed).Profile));
            Console.WriteLine(had ? "You are logged out. Your session at the provider goes on." : "You were not logged in.");
            return Task.FromResult(0);
        }));
        return command;
    }

    private static ClientProfile ClusterOf(string execInfo)
    {
        try
        {
            JsonNode? cluster = DeepJson.Parse(execInfo)?["spec"]?["cluster"];
            string? authority = (string?)cluster?["certificate-authority-data"];
            return new ClientProfile
            {
                Queens = [new Uri((string?)cluster?["server"] ?? "").GetLeftPart(UriPartial.Authority)],
                AuthorityPem = authority is null ? null : Encoding.UTF8.GetString(Convert.FromBase64String(authority)),
            };
        }
        catch (Exception malformed) when (malformed is JsonException or FormatException or InvalidOperationException)
        {
            throw new UsageException("KUBERNETES_EXEC_INFO names no cluster; the kubeconfig needs provideClusterInfo: true");
        }
    }
}
