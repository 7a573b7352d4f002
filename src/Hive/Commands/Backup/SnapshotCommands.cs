using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Backups.Archives;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Context;
using Hive.Etcd.Import;
using Hive.Objects.Yaml;
using Hive.Store;
using Hive.Terminal;
using Command = System.CommandLine.Command;

namespace Hive.Commands.Backup;

/// <summary><c>hive snapshot save|verify|restore</c>: backups of the whole state in one file.</summary>
internal static class SnapshotCommands
{
    private static readonly Argument<string> Target = new("file") { Description = "The snapshot" };
    private static readonly Argument<string> SnapshotOrArchive = new("file") { Description = "The snapshot, or the folder of an archive" };
    private static readonly Option<string> Form = new("--output", "-o")
    {
        Description = "table, json or yaml",
        DefaultValueFactory = _ => "table",
    };

    public static Command Create() => new("snapshot", "Save the complete state to a file, check it, and restore a cluster from it")
    {
        Save(),
        Verify(),
        RestoreCommand.Create(),
    };

    private static Command Save()
    {
        var force = new Option<bool>("--force") { Description = "Replace the file if it exists" };
        var command = new Command("save", "Save the state of a running cluster, without interrupting writes") { Target, force };
        command.SetAction((parsed, cancellation) => CommandContext.RunOnStoreAsync(parsed, async context =>
        {
            string file = Path.GetFullPath(parsed.GetValue(Target) ?? "");
            if (File.Exists(file) && !parsed.GetValue(force)) throw new UsageException($"{file} already exists; --force replaces it");
            using EtcdClient client = EtcdClient.Connect(context.Settings);
            return await SaveAsync(client, file, cancellation);
        }));
        return command;
    }

    private static async Task<int> SaveAsync(EtcdClient client, string file, CancellationToken cancellation)
    {
        try
        {
            KeyValueStore state = await SnapshotFile.SaveAsync(client, file, ConsoleReporter.Instance, cancellation);
            Console.WriteLine($"saved {file}: {SnapshotFile.Describe(state)}");
            return 0;
        }
        catch (Exception failure) when (failure is EtcdStreamException or IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"hive: nothing was saved: {failure.Message}");
            return CommandContext.Failed;
        }
    }

    private static Command Verify()
    {
        var command = new Command("verify", "Check a complete snapshot of Hive or etcd, or an archive, and show what it contains")
        {
            SnapshotOrArchive,
            Form,
        };
        command.Aliases.Add("status");
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() =>
        {
            string file = Path.GetFullPath(parsed.GetValue(SnapshotOrArchive) ?? "");
            if (Directory.Exists(file)) return Task.FromResult(ArchiveCheck.Run(new ArchiveFolder(file), parsed.GetValue(Form) ?? "table"));
            (KeyValueStore state, EtcdOrigin? etcd) = SnapshotFile.Read(file, ConsoleReporter.Instance, cancellation);
            JsonObject told = Told(state, new FileInfo(file).Length);
            if (etcd is not null)
            {
                told["etcd"] = new JsonObject
                {
                    ["checksum"] = etcd.HasChecksum,
                    ["users"] = etcd.Users,
                    ["roles"] = etcd.Roles,
                    ["authEnabled"] = etcd.IsAuthEnabled,
                };
            }
            switch (parsed.GetValue(Form))
            {
                case "json": Output.Lines(Output.Json(told)); break;
                case "yaml": Console.Write(YamlWriter.Write(told)); break;
                case "table": Console.WriteLine($"{file} is complete: {SnapshotFile.Describe(state, etcd)}"); break;
                case var other: throw new UsageException($"unknown output format \"{other}\"; use json or yaml");
            }
            return Task.FromResult(0);
        }, cancellation));
        return command;
    }

    private static JsonObject Told(KeyValueStore state, long bytes)
    {
        StoreSnapshot snapshot = state.Snapshot();
        return new JsonObject
        {
            ["revision"] = snapshot.Revision.Value,
            ["compactedRevision"] = snapshot.CompactedAt,
            ["keys"] = snapshot.KeyCount,
            ["leases"] = snapshot.LeaseCount,
            ["time"] = SnapshotFile.Time(state),
            ["raftIndex"] = snapshot.AppliedIndex.Value,
            ["raftTerm"] = snapshot.AppliedTerm.Value,
            ["digest"] = snapshot.Digest.Value.ToString("x16", CultureInfo.InvariantCulture),
            ["bytes"] = bytes,
        };
    }
}
