using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Api.Authentication.Oidc;
using Hive.Api.Settings;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary><c>hive config</c>: shows and changes the settings of a running cluster.</summary>
internal static class ConfigCommands
{
    private const string WithoutSettings = "0.1.0";

    /// <summary>Longer values are cut in the table of all settings.</summary>
    private const int WidestValue = 60;

    public static Command Create() => new("config", "Show or change the settings of the cluster") { Get(), Set(), Unset() };

    private static Command Get()
    {
        var name = new Argument<string?>("name") { Description = "Print only the value of this setting", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("get", "Show the settings with their defaults") { name };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            Setting? only = parsed.GetValue(name) is { } word ? Named(word) : null;
            ApiAnswer answer = await context.Client.GetAsync(SettingsEndpoint.Path, cancellation);
            if (!answer.Ok) return Complain(answer);
            if (only is null) PrintAll(answer);
            else Output.Lines(ValueOf(answer, only));
            foreach (string problem in SettingsAnswer.Read(answer.Body).Problems)
            {
                await Console.Error.WriteLineAsync($"Warning: {problem}");
            }
            return 0;
        }));
        return command;
    }

    private static Command Set()
    {
        var name = new Argument<string>("name") { Description = "Name of the setting" };
        var value = new Argument<string>("value") { Description = "Its new value" };
        var command = new Command("set", "Change a setting of the running cluster") { name, value };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed,
            context => ChangeAsync(context, Named(parsed.GetRequiredValue(name)), parsed.GetRequiredValue(value), cancellation)));
        return command;
    }

    private static Command Unset()
    {
        var name = new Argument<string>("name") { Description = "Name of the setting" };
        var command = new Command("unset", "Give a setting its default again") { name };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed,
            context => ChangeAsync(context, Named(parsed.GetRequiredValue(name)), null, cancellation)));
        return command;
    }

    private static async Task<int> ChangeAsync(CommandContext context, Setting setting, string? text, CancellationToken cancellation)
    {
        if (text is not null && setting.Check(text) is { } problem) throw new UsageException(problem);
        if (setting == OidcSettings.Issuer && text is not null) await WarnOfClientSecretAsync(context, text, cancellation);
        bool encrypts = setting == SettingTable.EncryptPodNetwork && text == "true";
        if (encrypts)
        {
            ApiAnswer before = await context.Client.GetAsync(SettingsEndpoint.Path, cancellation);
            if (before.Ok && ValueOf(before, setting) != text) await EncryptionWatch.AwaitEndOfProofsAsync(context.Client, cancellation);
        }
        ApiAnswer answer = await context.Client.PatchAsync(
            SettingsEndpoint.Path, new JsonObject { [setting.Name] = text }, KubernetesClient.MergePatch, cancellation);
        if (!answer.Ok) return Complain(answer);
        Output.Lines($"{setting.Name} is {Shown(ValueOf(answer, setting))}. {setting.Description}");
        if (setting.IsForDrones && text is not null) await WarnOfOldDronesAsync(context, cancellation);
        if (OidcSettings.All.Contains(setting) && text is not null) await WarnOfLoginAsync(context, cancellation);
        return encrypts ? await EncryptionWatch.AwaitAsync(context.Client, cancellation) : 0;
    }

    private static async Task WarnOfClientSecretAsync(CommandContext context, string issuer, CancellationToken cancellation)
    {
        const string Name = LoginEndpoint.SecretName;
        ApiAnswer settings = await context.Client.GetAsync(SettingsEndpoint.Path, cancellation);
        string before = SettingsAnswer.Read(settings.Body).Chosen.GetValueOrDefault(OidcSettings.Issuer.Name, "");
        if (before.Length == 0 || before.TrimEnd('/') == issuer.TrimEnd('/')) return;
        ApiAnswer secret = await context.Client.GetAsync($"/api/v1/namespaces/kube-system/secrets/{Name}", cancellation);
        if (!secret.Ok) return;
        ConsoleReporter.Instance.Warn($"logins send the Secret kube-system/{Name} to the new provider. Replace it before the next one");
    }

    private static async Task WarnOfLoginAsync(CommandContext context, CancellationToken cancellation)
    {
        if (await context.Client.GetAsync(LoginEndpoint.Path, cancellation) is not { Ok: false } failed) return;
        await Console.Error.WriteLineAsync($"Warning: nobody can log in yet: {failed.Message}");
    }

    private static async Task WarnOfOldDronesAsync(CommandContext context, CancellationToken cancellation)
    {
        ApiAnswer nodes = await context.Client.GetAsync("/api/v1/nodes", cancellation);
        string[] old = [.. (nodes.Body?["items"] as JsonArray ?? [])
            .Where(node => HiveRelease.FromKubernetes((string?)node?["status"]?["nodeInfo"]?["kubeletVersion"]).Version == WithoutSettings)
            .Select(node => $"{node?["metadata"]?["name"]}")];
        if (old.Length == 0) return;
        await Console.Error.WriteLineAsync(TerminalText.Escape(
            $"Warning: drones of release {WithoutSettings} ignore this setting until they are upgraded: {string.Join(", ", old)}"));
    }

    private static void PrintAll(ApiAnswer answer)
    {
        string[][] rows =
        [
            ["NAME", "VALUE", "DEFAULT"],
            .. SettingTable.All.Select(setting => new[] { setting.Name, Cut(Shown(ValueOf(answer, setting))), Shown(setting.Default) }),
        ];
        int names = rows.Max(row => row[0].Length), values = rows.Max(row => row[1].Length);
        foreach (string[] row in rows) Console.WriteLine($"{row[0].PadRight(names)}   {row[1].PadRight(values)}   {row[2]}");
    }

    private static int Complain(ApiAnswer answer) => answer.Code is 404 or 405
        ? throw new UsageException("the queen that answered is of a release without settings; upgrade all queens first")
        : CommandContext.Complain(answer, "settings");

    private static Setting Named(string name) => SettingTable.Find(name) ?? throw new UsageException(SettingTable.Unknown(name));

    private static string ValueOf(ApiAnswer answer, Setting setting) =>
        TerminalText.Escape(SettingsAnswer.Read(answer.Body).Chosen.GetValueOrDefault(setting.Name, setting.Default));

    private static string Cut(string value) => value.Length <= WidestValue ? value : value[..(WidestValue - 3)] + "...";

    private static string Shown(string value) => value.Length == 0 ? "<none>" : value;
}
