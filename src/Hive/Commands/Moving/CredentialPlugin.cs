using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform.Programs;
using Hive.Primitives;
using Hive.Transfer.Copying;

namespace Hive.Commands.Moving;

/// <summary>Runs the program that a kubeconfig names under <c>exec</c>, as kubectl does. It prints a token or a certificate.</summary>
internal static class CredentialPlugin
{
    /// <summary>The program may wait for a user who logs in.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromHours(1);

    /// <returns>The profile with the program's credentials.</returns>
    /// <exception cref="UsageException">The program is missing, fails, or prints no credentials.</exception>
    public static async Task<ClientProfile> RunAsync(
        JsonObject plugin, string kubeconfig, JsonObject cluster, ClientProfile profile, CancellationToken cancellation)
    {
        string command = $"{plugin["command"]}";
        if (command.Length == 0) throw new UsageException($"{kubeconfig}: exec needs a command");
        if (command.Contains('/')) command = KubeconfigReader.Resolve(command, kubeconfig);
        bool isInteractive = !Console.IsInputRedirected && $"{plugin["interactiveMode"]}" != "Never";
        var start = new ProcessStartInfo(command, (plugin["args"] as JsonArray ?? []).Select(word => $"{word}"))
        {
            RedirectStandardOutput = true,
            RedirectStandardInput = !isInteractive,
        };
        foreach (JsonObject variable in plugin.Items("env")) start.Environment[$"{variable["name"]}"] = $"{variable["value"]}";
        start.Environment["KUBERNETES_EXEC_INFO"] = Request(plugin, cluster, profile, isInteractive).ToJsonString();
        string subject = $"{command}, which logs in for {kubeconfig},";
        ProgramResult result = await ProgramRunner.RunAsync(new ProgramCall(start, Deadline), cancellation);
        if (result.HasTimedOut) throw new UsageException($"{subject} did not end within an hour");
        if (result.ExitCode is null)
        {
            string hint = $"{plugin["installHint"]}".ReplaceLineEndings(" ").Trim();
            throw new UsageException($"{subject} cannot be started. {(hint.Length > 0 ? hint : "Install it")}");
        }
        if (result.ExitCode != 0) throw new UsageException($"{subject} ended with {result.ExitCode}");
        JsonObject status = StatusOf(result.Output);
        string? Text(string name) => $"{status[name]}" is { Length: > 0 } text ? text : null;
        return (Text("token") ?? Text("clientCertificateData")) is null
            ? throw new UsageException($"{subject} printed no ExecCredential with a token or certificate")
            : profile with
            {
                Token = Text("token") ?? profile.Token,
                CertificatePem = Text("clientCertificateData") ?? profile.CertificatePem,
                KeyPem = Text("clientKeyData") ?? profile.KeyPem,
            };
    }

    private static JsonObject Request(JsonObject plugin, JsonObject cluster, ClientProfile profile, bool isInteractive)
    {
        var spec = new JsonObject { ["interactive"] = isInteractive };
        if ($"{plugin["provideClusterInfo"]}" == "true")
        {
            var told = (JsonObject)cluster.DeepClone();
            told.Drop("certificate-authority", "extensions");
            told["certificate-authority-data"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(profile.ReadAuthority() ?? ""));
            told["config"] = cluster.Items("extensions")
                .FirstOrDefault(extension => $"{extension["name"]}" == "client.authentication.k8s.io/exec")?["extension"]?.DeepClone();
            spec["cluster"] = told;
        }
        return new JsonObject { ["apiVersion"] = $"{plugin["apiVersion"]}", ["kind"] = "ExecCredential", ["spec"] = spec };
    }

    private static JsonObject StatusOf(string printed)
    {
        try
        {
            return (DeepJson.Parse(printed) as JsonObject)?["status"] as JsonObject ?? [];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}
