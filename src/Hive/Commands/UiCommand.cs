using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Objects.Contracts;

namespace Hive.Commands;

/// <summary>
/// <c>hive ui</c>: prints a link to the dashboard of a queen that answers. The link logs the caller in
/// as themselves, once. Its token is in the part after the hash, which browsers do not send to
/// servers or proxies.
/// </summary>
internal static class UiCommand
{
    /// <summary>A queen that is slower than this counts as not answering.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    public static Command Create()
    {
        var command = new Command("ui", "Print a link to the dashboard");
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            if (await ChooseQueenAsync(context.Settings, cancellation) is not { } queen)
            {
                await Console.Error.WriteLineAsync($"hive: no queen answers at {string.Join(", ", context.Settings.Queens)}");
                return CommandContext.Failed;
            }
            if (ClusterChoice.Of(parsed).NeedsLogin)
            {
                Console.WriteLine($"{queen}/ui/");
                await Console.Error.WriteLineAsync("Log in there as yourself.");
                return 0;
            }
            using KubernetesClient client = ClientOf(context.Settings, queen);
            ApiAnswer link = await client.CreateAsync("/hive/v1/browser-session", [], cancellation);
            if (link.Code is 403 or 404) return await PrintAccountLinkAsync(client, queen, cancellation);
            if (!link.Ok) return CommandContext.Complain(link, "the link");
            (string token, string user) = BrowserLink.Read(link.Body);
            Console.WriteLine($"{queen}/ui/#token={token}&namespace={Uri.EscapeDataString(context.Settings.Namespace)}");
            await ExplainAsync(user);
            return 0;
        }));
        return command;
    }

    private static Task ExplainAsync(string user) => Console.Error.WriteLineAsync(TerminalText.Escape(
        $"The link logs in {user}. It works once, within ten minutes. "
        + "The browser shows a warning, because it does not know the certificate authority of the cluster."));

    private static KubernetesClient ClientOf(ClientProfile profile, string queen) =>
        new(new QueenPool([new Uri(queen)], profile.LoadCredentials(), timeout: TimeSpan.Zero));

    /// <summary>The first queen to say that it is ready, or else any that answers. Null if none does.</summary>
    private static async Task<string?> ChooseQueenAsync(ClientProfile profile, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Timeout);
        async Task<(string Queen, bool IsReady, bool Answers)> AskAsync(string queen)
        {
            using KubernetesClient client = ClientOf(profile, queen);
            try
            {
                // A queen without a leader answers /livez, but not /readyz.
                if (!(await client.GetAsync("/livez", limit.Token)).Ok) return (queen, false, false);
                return (queen, (await client.GetAsync("/readyz", limit.Token)).Ok, true);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                return (queen, false, false);
            }
        }
        Task<(string Queen, bool IsReady, bool Answers)>[] asked = [.. profile.Queens.Select(AskAsync)];
        await foreach (var answer in Task.WhenEach(asked))
        {
            if ((await answer).IsReady) await limit.CancelAsync();
        }
        return (await Task.WhenAll(asked)).Where(one => one.Answers).OrderBy(one => !one.IsReady).Select(one => one.Queen).FirstOrDefault();
    }

    /// <summary>
    /// A queen of an earlier release has no sessions. Its page takes a token of the administrator
    /// account <c>kube-system/hive-ui</c> that is bound to a Secret, and deletes the Secret.
    /// </summary>
    private static async Task<int> PrintAccountLinkAsync(KubernetesClient client, string queen, CancellationToken cancellation)
    {
        const string Account = "hive-ui", Link = "hive-ui-link", Space = "/api/v1/namespaces/kube-system";
        const int LinkSeconds = 600;
        static JsonObject Named(string name) => new() { ["metadata"] = new JsonObject { ["name"] = name } };
        JsonObject binding = Named(Account);
        binding["roleRef"] =
            new JsonObject { ["apiGroup"] = "rbac.authorization.k8s.io", ["kind"] = "ClusterRole", ["name"] = "cluster-admin" };
        binding["subjects"] =
            new JsonArray(new JsonObject { ["kind"] = "ServiceAccount", ["name"] = Account, ["namespace"] = "kube-system" });
        (string, JsonObject)[] needed =
            [($"{Space}/serviceaccounts", Named(Account)), ("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", binding)];
        foreach ((string collection, JsonObject value) in needed)
        {
            ApiAnswer answer = await client.CreateAsync(collection, value, cancellation);
            if (!answer.Ok && answer.Reason != "AlreadyExists") return CommandContext.Complain(answer, Account);
        }
        // Deleting the Secret invalidates an older link that was not used.
        await client.DeleteAsync($"{Space}/secrets/{Link}", null, cancellation);
        ApiAnswer link = await client.CreateAsync($"{Space}/secrets", Named(Link), cancellation);
        if (!link.Ok) return CommandContext.Complain(link, Link);
        var bound = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Secret",
            ["name"] = Link,
            ["uid"] = (string?)link.Body?["metadata"]?["uid"],
        };
        var wanted = new JsonObject { ["spec"] = new JsonObject { ["expirationSeconds"] = LinkSeconds, ["boundObjectRef"] = bound } };
        ApiAnswer made = await client.CreateAsync($"{Space}/serviceaccounts/{Account}/token", wanted, cancellation);
        if (!made.Ok) return CommandContext.Complain(made, "the dashboard's token");
        Console.WriteLine($"{queen}/ui/#token={made.Body?["status"]?["token"]}");
        await ExplainAsync("an administrator");
        return 0;
    }
}
