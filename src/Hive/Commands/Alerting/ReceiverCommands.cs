using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Alerts;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform;

namespace Hive.Commands.Alerting;

/// <summary><c>hive alert add</c> and <c>remove</c> edit the Secret of the receivers.</summary>
internal static class ReceiverCommands
{
    private const string Secrets = $"/api/v1/namespaces/{Receiver.SecretNamespace}/secrets", Own = $"{Secrets}/{Receiver.SecretName}";

    public static Command Add()
    {
        var kind = new Argument<string>("kind") { Description = string.Join(", ", Receiver.Kinds) };
        var url = new Argument<string>("url") { Description = "Its address, or the full path of a file with the address" };
        var name = new Option<string?>("--name") { Description = "Its name. Default: the kind" };
        var token = new Option<string?>("--token-file") { Description = "File with a bearer token, or the password of the URL's user" };
        var to = new Option<string[]>("--to") { Description = "For mail: a recipient. Can be repeated" };
        var from = new Option<string?>("--from") { Description = "For mail: the sender. Default: the first recipient" };
        var authority = new Option<string?>("--cacert", "--authority") { Description = "File with the CA of its certificate, in PEM" };
        var warnings = new Option<bool>("--warnings") { Description = "Also send the warnings about applications" };
        var details = new Option<bool>("--details") { Description = "Also send log lines, output of probes, and changed values" };
        var replace = new Option<bool>("--replace") { Description = "Replace the receiver that has this name" };
        var command = new Command("add", "Send troubles to a receiver")
        {
            kind, url, name, token, to, from, authority, warnings, details, replace,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context =>
        {
            string address = parsed.GetRequiredValue(url);
            var receiver = new Receiver(parsed.GetRequiredValue(kind), address.StartsWith('/') ? ReadLine(address) : address)
            {
                Token = parsed.GetValue(token) is { } file ? NotEmpty(ReadLine(file), token) : "",
                To = string.Join(',', parsed.GetValue(to) ?? []),
                From = parsed.GetValue(from) ?? "",
                Authority = parsed.GetValue(authority) is { } pem ? NotEmpty(UserFile.ReadPem(pem), authority) : "",
                Warnings = parsed.GetValue(warnings),
                Details = parsed.GetValue(details),
            };
            return AddAsync(context.Client, receiver.Named(parsed.GetValue(name) ?? receiver.Kind), parsed.GetValue(replace), cancellation);
        }));
        return command;
    }

    public static Command Remove()
    {
        var name = new Argument<string>("name") { Description = "Name of the receiver" };
        var command = new Command("remove", "Send no more messages to a receiver") { name };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string gone = parsed.GetRequiredValue(name);
            ApiAnswer answer = await context.Client.GetAsync(Own, cancellation);
            if (answer.Code == 404 || (answer.Ok && answer.Body?["data"]?[gone] is null))
            {
                throw new UsageException($"there is no receiver {gone}; `hive alert list` shows all");
            }
            if (answer.Ok) answer = await context.Client.PatchAsync(Own, SecretWith(gone, null), KubernetesClient.MergePatch, cancellation);
            if (!answer.Ok) return CommandContext.Complain(answer, "receivers");
            Console.WriteLine($"receiver {gone} removed");
            return 0;
        }));
        return command;
    }

    internal static string ReadLine(string file) => UserFile.ReadText(file).Trim();

    private static string NotEmpty(string content, Option option) => content.Trim().Length > 0
        ? content
        : throw new UsageException($"the file of {option.Name} is empty; fill it, or leave the option out");

    private static async Task<int> AddAsync(KubernetesClient client, Receiver receiver, bool replaces, CancellationToken cancellation)
    {
        if (receiver.Problem() is { } problem) throw new UsageException($"the receiver cannot be used: {problem}");
        ApiAnswer known = await client.GetAsync(AlertCommands.Route, cancellation);
        if (!known.Ok) return AlertCommands.Complain(known);
        if (!replaces && AlertCommands.OverviewOf(known).Receivers.Any(one => one.Name == receiver.Name))
        {
            throw new UsageException($"there is a receiver {receiver.Name} already; give another --name, or --replace");
        }
        byte[] entry = JsonSerializer.SerializeToUtf8Bytes(receiver, AlertJson.Default.Receiver);
        JsonObject secret = SecretWith(receiver.Name, Convert.ToBase64String(entry));
        ApiAnswer answer = await client.CreateAsync(Secrets, secret, cancellation);
        if (answer.Code == 409) answer = await client.PatchAsync(Own, secret, KubernetesClient.MergePatch, cancellation);
        if (!answer.Ok) return CommandContext.Complain(answer, "receivers");
        Console.WriteLine($"receiver {receiver.Name} added; try it with {ShellCommand.Cite($"hive alert test {receiver.Name}")}");
        return 0;
    }

    private static JsonObject SecretWith(string name, string? entry) =>
        new() { ["metadata"] = new JsonObject { ["name"] = Receiver.SecretName }, ["data"] = new JsonObject { [name] = entry } };
}
