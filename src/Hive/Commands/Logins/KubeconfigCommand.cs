using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Api.Authentication.Oidc;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;

namespace Hive.Commands.Logins;

/// <summary>
/// <c>hive kubeconfig</c>: prints a kubeconfig for the current cluster, or for its state at an earlier
/// time. It has the caller's credentials, a new certificate for a person, or a login at the provider.
/// </summary>
internal static class KubeconfigCommand
{
    private static readonly Option<bool> Oidc = new("--oidc")
    {
        Description = "Without credentials: each person who uses it logs in at the cluster's provider",
    };

    public static Command Create()
    {
        var command = new Command("kubeconfig",
            "Print a kubeconfig for this cluster, or for the cluster as it was."
            + "\nhive kubeconfig --at 10m > past; kubectl --kubeconfig past get pods"
            + "\nhive kubeconfig --user alice --role edit -n shop --confine > alice.yaml")
        {
            PastCluster.At, CommandContext.Namespace, Oidc,
        };
        foreach (Option option in Person.Options) command.Add(option);
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            Person? person = Person.Of(parsed);
            if (person is not null && parsed.GetValue(Oidc)) throw new UsageException("--user cannot be combined with --oidc");
            string? when = parsed.GetValue(PastCluster.At);
            CommandContext seen = PastCluster.Open(context, when);
            ApiAnswer answer = await PastCluster.CheckAsync(seen, cancellation);
            if (!answer.Ok) return CommandContext.Complain(answer, "the cluster");
            ClientProfile profile = context.Settings;
            JsonObject credentials = Kubeconfig.User(profile);
            if (parsed.GetValue(Oidc))
            {
                ApiAnswer provider = await context.Client.GetAsync(LoginEndpoint.Path, cancellation);
                if (!provider.Ok) return CommandContext.Complain(provider, "login");
                credentials = new JsonObject { ["exec"] = LoginPlugin.Plugin() };
            }
            if (person is not null)
            {
                var confiner = new NamespaceConfiner(context.Client, person, cancellation);
                bool goesOn = await confiner.RunAsync(parsed.GetValue(NamespaceConfiner.Confine), parsed.GetValue(NamespaceConfiner.Yes));
                if (!goesOn) return CommandContext.Failed;
                if (await person.EnrollAsync(context.Client, cancellation) is not { } issued) return CommandContext.Failed;
                credentials = Kubeconfig.User(new ClientProfile { CertificatePem = issued.CertificatePem, KeyPem = issued.PrivateKeyPem });
            }
            string path = when is null ? "" : PastCluster.PathOf(when), name = when is null ? "hive" : "hive-past";
            Console.Write(
                Kubeconfig.Write(
                    [.. profile.Queens.Select((queen, at) => (at == 0 ? name : $"{name}-{at + 1}", queen.TrimEnd('/') + path))],
                    person?.Name ?? (parsed.GetValue(Oidc) ? "hive-login" : "hive"), profile, context.NamespaceOf(parsed), credentials));
            return 0;
        }));
        return command;
    }
}
