using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Platform;
using Hive.Terminal;

namespace Hive.Commands.Keys;

/// <summary><c>hive kv get|put|del|watch</c>: the key-value store, with etcdctl's terms.</summary>
internal static class KvCommands
{
    private static readonly Argument<string> Key = new("key");
    private static readonly Option<bool> Prefix = new("--prefix") { Description = "All keys that start with KEY" };
    private static readonly Option<string> Form =
        new("--output", "-o") { Description = "table or json", DefaultValueFactory = _ => "table" };

    public static Command Create() => new("kv", "Read and write the key-value store")
    {
        Get(), Put(), Delete(), Watch(), KeyHistoryCommands.History(), KeyHistoryCommands.Diff(), KeyHistoryCommands.Restore(), RetentionCommand.Create(),
    };

    private static Command Get()
    {
        var at = new Option<string?>("--at", "--rev") { Description = $"Read the state at this point in time: {MomentText.Forms}" };
        var limit = new Option<long>("--limit") { Description = "Maximum number of results" };
        var keysOnly = new Option<bool>("--keys-only") { Description = "Without values" };
        var command = new Command("get", "Read a key") { Key, Prefix, at, limit, keysOnly, Form };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async client =>
        {
            var travel = new TravelClient(client);
            (long revision, string? problem) = parsed.GetValue(at) is { } then
                ? await KeyHistoryCommands.ResolveAsync(travel, then, cancellation)
                : (0, null);
            if (problem is not null) return Complain(problem);
            EtcdAnswer answer = await client.GetAsync(Bytes(parsed.GetValue(Key)), parsed.GetValue(Prefix), revision,
                parsed.GetValue(limit), cancellation);
            if (answer.Error is { } error) return Complain(revision == 0 ? error : await ExplainAsync(travel, error, cancellation));
            if (IsJson(parsed))
            {
                JsonObject[] pairs = [.. answer.Pairs.Select(DifferenceText.Pair)];
                if (parsed.GetValue(keysOnly)) Array.ForEach(pairs, pair => pair.Remove("value"));
                Output.Lines(Output.Json(new JsonObject
                {
                    ["revision"] = answer.Revision,
                    ["count"] = answer.Count,
                    ["kvs"] = new JsonArray(pairs),
                }));
                return 0;
            }
            foreach (EtcdPair pair in answer.Pairs)
            {
                Output.Lines(ValueText.Lossless(pair.Key));
                if (!parsed.GetValue(keysOnly)) Output.Lines(ValueText.Lossless(pair.Value));
            }
            return 0;
        }));
        return command;
    }

    /// <summary>Extends etcd's error about a compacted revision with the oldest available one.</summary>
    private static async Task<string> ExplainAsync(TravelClient client, string error, CancellationToken cancellation)
    {
        if (!error.Contains(Hive.Etcd.EtcdErrors.Compacted.Message, StringComparison.Ordinal)) return error;
        RevisionAnswer kept = await client.RevisionAtAsync(null, cancellation);
        return kept.Error is null
            ? $"{error}; the history begins at revision {kept.Oldest.Revision}{(kept.Oldest.Time is { } made ? $" of {made:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}" : "")}"
            : error;
    }

    private static Command Put()
    {
        var value = new Argument<string>("value") { Description = "The value; - reads it from standard input" };
        var command = new Command("put", "Write a key") { Key, value };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async client =>
        {
            string text = parsed.GetValue(value) ?? "";
            byte[] bytes = text == "-" ? UserFile.ReadBytes(Console.OpenStandardInput(), "standard input") : Encoding.UTF8.GetBytes(text);
            EtcdAnswer answer = await client.PutAsync(Bytes(parsed.GetValue(Key)), bytes, cancellation);
            if (answer.Error is { } error) return Complain(error);
            Console.WriteLine("OK");
            return 0;
        }));
        return command;
    }

    private static Command Delete()
    {
        var command = new Command("del", "Delete a key") { Key, Prefix };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async client =>
        {
            EtcdAnswer answer = await client.DeleteAsync(Bytes(parsed.GetValue(Key)), parsed.GetValue(Prefix), cancellation);
            if (answer.Error is { } error) return Complain(error);
            Console.WriteLine(answer.Count);
            return 0;
        }));
        return command;
    }

    private static Command Watch()
    {
        var revision = new Option<long>("--rev") { Description = "Start at this revision" };
        var command = new Command("watch", "Follow a key") { Key, Prefix, revision, Form };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async client =>
        {
            try
            {
                await foreach (EtcdChange change in client.WatchAsync(Bytes(parsed.GetValue(Key)), parsed.GetValue(Prefix),
                    parsed.GetValue(revision), cancellation))
                {
                    if (IsJson(parsed))
                    {
                        JsonObject line = DifferenceText.Pair(change.Pair);
                        line["type"] = change.Deleted ? "DELETE" : "PUT";
                        Console.WriteLine(line.ToJsonString());
                        continue;
                    }
                    Console.WriteLine(change.Deleted ? "DELETE" : "PUT");
                    Output.Lines(ValueText.Lossless(change.Pair.Key));
                    Output.Lines(ValueText.Lossless(change.Pair.Value));
                }
            }
            catch (EtcdWatchException ended)
            {
                return Complain(ended.Message);
            }
            return 0;
        }));
        return command;
    }

    private static Task<int> RunAsync(ParseResult parsed, Func<EtcdClient, Task<int>> command) =>
        CommandContext.RunOnStoreAsync(parsed, async context =>
        {
            using EtcdClient client = EtcdClient.Connect(context.Settings);
            return await command(client);
        });

    private static int Complain(string error)
    {
        Console.Error.WriteLine($"hive: {error}");
        return CommandContext.Failed;
    }

    private static bool IsJson(ParseResult parsed) => parsed.GetValue(Form) switch
    {
        "json" => true,
        "table" => false,
        var other => throw new UsageException($"unknown output format \"{other}\"; use json"),
    };

    private static byte[] Bytes(string? text) => Encoding.UTF8.GetBytes(text ?? "");
}
