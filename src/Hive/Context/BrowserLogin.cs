using System.Buffers.Text;
using System.ComponentModel;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Platform.Programs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Hive.Context;

/// <summary>Sends a person to the provider, and receives the code on a port of this machine (RFC 8252, with PKCE).</summary>
internal static class BrowserLogin
{
    /// <summary>kubelogin has the same ones, so a provider that was set up for it needs no change.</summary>
    private static readonly int[] Ports = [8000, 18000];

    private static readonly string[] EntraHosts =
        ["login.microsoftonline.com", "login.microsoftonline.us", "login.windows.net", "login.partner.microsoftonline.cn"];

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <param name="provider">A queen's description of the provider.</param>
    /// <returns>What a queen changes for a token.</returns>
    /// <exception cref="UsageException">The person did not log in.</exception>
    public static async Task<JsonObject> RunAsync(JsonObject provider, CancellationToken cancellation)
    {
        string state = RandomText(), verifier = RandomText();
        var arrived = new TaskCompletionSource<(string Code, string Refusal)>(TaskCreationOptions.RunContinuationsAsynchronously);
        (WebApplication server, int port) = await ListenAsync(http => ReceiveAsync(http, state, arrived), cancellation);
        await using (server)
        {
            string redirect = $"http://localhost:{port}", link = LinkOf(provider, redirect, state, verifier);
            await Console.Error.WriteLineAsync($"Log in at {link}");
            if (Environment.GetEnvironmentVariable("SSH_CONNECTION") is not null)
            {
                await Console.Error.WriteLineAsync("If the browser runs on another machine, "
                    + $"connect with {ShellCommand.Of($"ssh -L {port}:localhost:{port}")}");
            }
            OpenBrowser(link);
            try
            {
                (string code, string refusal) = await arrived.Task.WaitAsync(Patience, cancellation);
                if (code.Length == 0) throw new UsageException(TerminalText.Escape($"the provider refuses the login: {refusal}"));
                return new JsonObject { ["code"] = code, ["verifier"] = verifier, ["redirect"] = redirect };
            }
            catch (TimeoutException)
            {
                throw new UsageException($"no login within {Patience.TotalMinutes} minutes; the provider must allow {redirect}");
            }
        }
    }

    private static string RandomText() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));

    internal static string LinkOf(JsonObject provider, string redirect, string state, string verifier)
    {
        string scope = $"{provider["scope"]}";
        string address = $"{provider["authorization"]}", host = Uri.TryCreate(address, UriKind.Absolute, out Uri? url) ? url.Host : "";
        bool isGoogle = host == "accounts.google.com";
        // OpenID Connect gives a refresh token only with consent. Entra gives it without, and refuses users who may not consent.
        bool asksConsent = isGoogle || (scope.Split(' ').Contains("offline_access") && !EntraHosts.Contains(host));
        var query = new Dictionary<string, string?>
        {
            ["response_type"] = "code",
            ["client_id"] = $"{provider["clientId"]}",
            ["scope"] = scope,
            ["redirect_uri"] = redirect,
            ["state"] = state,
            ["code_challenge"] = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier))),
            ["code_challenge_method"] = "S256",
            ["prompt"] = asksConsent ? "consent" : null,
            // Google has this in place of the scope offline_access.
            ["access_type"] = isGoogle ? "offline" : null,
        };
        foreach ((string name, JsonNode? value) in provider["parameters"] as JsonObject ?? []) query[name] = $"{value}";
        return QueryHelpers.AddQueryString(address, query.Where(pair => !string.IsNullOrEmpty(pair.Value)));
    }

    private static async Task<(WebApplication Server, int Port)> ListenAsync(RequestDelegate serve, CancellationToken cancellation)
    {
        foreach (int port in Ports)
        {
            WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
            builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.ListenLocalhost(port));
            WebApplication server = builder.Build();
            server.Run(serve);
            try
            {
                await server.StartAsync(cancellation);
                return (server, port);
            }
            catch (IOException)
            {
                await server.DisposeAsync();
            }
        }
        throw new UsageException($"a login needs the port {string.Join(" or ", Ports)} of localhost; stop a program that uses one");
    }

    /// <summary>Any web page can call this port. Only the provider knows the state.</summary>
    private static async Task ReceiveAsync(HttpContext http, string state, TaskCompletionSource<(string, string)> arrived)
    {
        IQueryCollection query = http.Request.Query;
        http.Response.ContentType = "text/plain; charset=utf-8";
        if (query["state"] != state)
        {
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            await http.Response.WriteAsync("This is not the login for which hive waits. Open the link that it has printed.\n");
            return;
        }
        const string Words = "Go back to the terminal. You can close this page.\n";
        (string, string) result = (query["code"].ToString(), $"{query["error"]} {query["error_description"]}".Trim());
        http.Response.ContentLength = Words.Length;
        http.Response.OnCompleted(() => Task.FromResult(arrived.TrySetResult(result)));
        await http.Response.WriteAsync(Words);
    }

    /// <summary>The browser gets no stream of this process, because kubectl reads the token from the output until its end.</summary>
    private static void OpenBrowser(string link)
    {
        bool hasScreen = ((string[])["DISPLAY", "WAYLAND_DISPLAY"]).Any(name => Environment.GetEnvironmentVariable(name) is not null);
        string? program = Environment.GetEnvironmentVariable("BROWSER") is { Length: > 0 } chosen ? chosen : hasScreen ? "xdg-open" : null;
        if (program is null || !link.StartsWith("https://", StringComparison.Ordinal)) return;
        try
        {
            var start = new ProcessStartInfo("/bin/sh", ["-c", "\"$0\" \"$1\" </dev/null >/dev/null 2>&1 &", program, link]);
            ProgramRunner.StartOwned(start, endedBy: "the user, who closes the browser").Dispose();
        }
        catch (Win32Exception failure)
        {
            Console.Error.WriteLine($"Open the link yourself, because no browser could be started: {failure.Message}");
        }
    }
}
