using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Documents;
using Hive.Api.Encryption;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Primitives;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary>
/// <c>hive encryption status|rotate|rewrite|forget</c>: the keys with which Secrets are encrypted
/// in the store, in backups and in archives.
/// </summary>
internal static class EncryptionCommands
{
    private const string Path = "/hive/v1/encryption";

    public static Command Create() => new("encryption", "Encrypt Secrets at rest: show, replace and remove the keys")
    {
        Status(),
        Rotate(),
        Rewrite(),
        Forget(),
    };

    private static Command Status()
    {
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("status", "Show which key encrypts, who has which keys, and how many Secrets need each") { form };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            QueenKeys[] queens = await Task.WhenAll(context.Settings.Queens.Select(queen => AskAsync(context, queen, cancellation)));
            SortedDictionary<string, int>? secrets = queens.Select(queen => queen.Told?.Objects).FirstOrDefault(told => told is not null);
            var all = new JsonObject
            {
                ["queens"] = new JsonArray([.. queens.Select(queen => queen.ToJson())]),
                ["secrets"] = JsonSerializer.SerializeToNode(secrets, ServerJson.Default.SortedDictionaryStringInt32!),
            };
            int code = queens.All(queen => queen.Answer.Ok) ? 0 : CommandContext.Failed;
            if (Output.TryWrite(Output.ParseForm(parsed.GetValue(form) ?? "table"), all)) return code;
            Output.Columns(Console.Out, ["QUEEN", "ENCRYPTS WITH", "HAS"],
                [.. queens.Select(queen => new[] { queen.Address, queen.Writing, string.Join(", ", queen.Told?.Keys ?? []) })]);
            Console.WriteLine();
            Output.Columns(Console.Out, ["SECRETS", "KEY"],
                [.. (secrets ?? []).Select(each => new[] { $"{each.Value}", each.Key.Length == 0 ? "not encrypted" : each.Key })]);
            return code;
        }));
        return command;
    }

    private static Command Rotate()
    {
        var command = new Command("rotate",
            "Create a new key, copy it to every queen, and encrypt all Secrets with it. Also switches encryption on");
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            await CheckQueensAsync(context, cancellation);
            string name = "key-" + TimeProvider.System.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
            var key = new EncryptionKey(name, RandomNumberGenerator.GetBytes(EncryptionKey.Bytes));
            // All queens must be able to read with the key before one writes with it. If this is interrupted, nothing is lost, and
            // the next run creates another key.
            await OnEachAsync(context, "/keys", new JsonObject { ["name"] = key.Name, ["key"] = key.Base64 }, cancellation);
            KeepCopy(context, key);
            await OnEachAsync(context, $"/keys/{name}/use", null, cancellation);
            Console.WriteLine($"Secrets are now encrypted with {name}; every queen has it.");
            await RewriteAsync(context, cancellation);
            Console.WriteLine(
                "Older keys are kept: history, snapshots and archives from before need them. `hive encryption forget NAME` removes one.");
            return 0;
        }));
        return command;
    }

    private static Command Rewrite()
    {
        var command = new Command("rewrite",
            "Encrypt all Secrets with the current key. Completes a `rotate` that stopped after it had switched the key");
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            await RewriteAsync(context, cancellation);
            return 0;
        }));
        return command;
    }

    private static Command Forget()
    {
        var name = new Argument<string>("name") { Description = "Name of the key, as `hive encryption status` shows it" };
        var command = new Command("forget",
            "Remove an old key from every queen. Secrets in history, snapshots and archives that need it cannot be read any more. "
            + "Earlier backups of `hive backup` keep their copy of the key") { name };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string key = parsed.GetValue(name) ?? "";
            await CheckQueensAsync(context, cancellation);
            await OnEachAsync(context, $"/keys/{Uri.EscapeDataString(key)}/forget", null, cancellation);
            if (FileOf(context) is { } copy && copy.Load() is var keys && keys.Find(key) is not null) copy.Save(keys.Without(key));
            Console.WriteLine($"the key {key} was removed from all queens");
            return 0;
        }));
        return command;
    }

    /// <summary>
    /// Checks that all queens answer, because a member without the key could not read Secrets.
    /// </summary>
    private static async Task CheckQueensAsync(CommandContext context, CancellationToken cancellation)
    {
        foreach (string queen in context.Settings.Queens)
        {
            QueenKeys keys = await AskAsync(context, queen, cancellation);
            if (keys.Told is not { Members: var members })
            {
                throw new UsageException(
                    $"every queen must answer, because each needs the keys, and {queen} does not: {keys.Answer.Message}");
            }
            if (members != context.Settings.Queens.Count)
            {
                throw new UsageException(
                    $"the cluster has {members} queens, but the client profile contains {context.Settings.Queens.Count}; use the profile next to the cluster file");
            }
        }
    }

    private static async Task OnEachAsync(CommandContext context, string path, JsonObject? body, CancellationToken cancellation)
    {
        foreach (string queen in context.Settings.Queens)
        {
            ApiAnswer answer = await SendAsync(context, queen, HttpMethod.Post, Path + path, body, cancellation);
            if (!answer.Ok) throw new UsageException($"{queen}: {answer.Message}");
        }
    }

    private static async Task RewriteAsync(CommandContext context, CancellationToken cancellation)
    {
        for (int done = 0; ;)
        {
            ApiAnswer answer = await context.Client.SendAsync(HttpMethod.Post, Path + "/rewrite", null, KubernetesClient.Json,
                KubernetesClient.Json, cancellation);
            if (!answer.Ok)
            {
                throw new UsageException(
                    $"{done} Secrets were encrypted again, then: {answer.Message}. `hive encryption rewrite` continues");
            }
            (int rewritten, int left) = LenientJson.Read(answer.Body, ServerJson.Default.RewriteAnswer);
            done += rewritten;
            Console.WriteLine($"{done} of {done + left} Secrets are encrypted again");
            if (left == 0) return;
        }
    }

    private static async Task<QueenKeys> AskAsync(CommandContext context, string queen, CancellationToken cancellation) =>
        new(new Uri(queen).Authority, await SendAsync(context, queen, HttpMethod.Get, Path, null, cancellation));

    private static async Task<ApiAnswer> SendAsync(
        CommandContext context, string queen, HttpMethod method, string path, JsonObject? body, CancellationToken cancellation)
    {
        using KubernetesClient client = KubernetesClient.Connect(context.Settings with { Queens = [queen] });
        return await client.SendAsync(method, path, body, KubernetesClient.Json, KubernetesClient.Json, cancellation);
    }

    /// <summary>
    /// Stores the key in the folder from which new queens get their files. Queens on this machine
    /// have already done so.
    /// </summary>
    private static void KeepCopy(CommandContext context, EncryptionKey key)
    {
        if (FileOf(context) is { } copy && copy.Load() is var keys && keys.Find(key.Name) is null)
        {
            copy.Save(keys.With(key).WritingWith(key.Name));
        }
    }

    private static EncryptionKeyFile? FileOf(CommandContext context) =>
        MemberFiles.Find(null, context.ProfileFile, ConsoleReporter.Instance.Warn) is { } files && Directory.Exists(files.Certificates)
            ? new EncryptionKeyFile(System.IO.Path.Combine(files.Certificates, EncryptionKeyFile.FileName))
            : null;

    private sealed record QueenKeys(string Address, ApiAnswer Answer)
    {
        /// <summary>Null if the queen has refused, or does not answer.</summary>
        public EncryptionAnswer? Told { get; } = Answer.Ok ? LenientJson.Read(Answer.Body, ServerJson.Default.EncryptionAnswer) : null;

        public string Writing => Told is null ? Answer.Message : Told.Writing ?? "none, so new Secrets are not encrypted";

        public JsonObject ToJson() => new()
        {
            ["address"] = Address,
            ["writing"] = Writing,
            ["keys"] = Told is null ? null : new JsonArray([.. Told.Keys.Select(key => (JsonNode)key)]),
        };
    }
}
