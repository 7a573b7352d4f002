using System.Buffers;
using System.CommandLine;
using System.IO.Compression;
using System.IO.Pipelines;
using Hive.Commands.Applying;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform;
using Hive.Terminal;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Volumes;

/// <summary><c>hive volume load</c> and <c>hive volume save</c>.</summary>
internal static class ArchiveCommands
{
    public static Command Load()
    {
        var file = new Argument<string?>("file")
        {
            Description = "A tar archive, plain or with gzip; - is standard input",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var node = new Option<string?>("--node") { Description = "Where a new volume is made (default: a node that suits its pods)" };
        var empty = new Option<bool>("--empty") { Description = "Load nothing, and let the claim's pods start" };
        var command = new Command("load", "Fill a claim that has no data from a tar archive, and let its pods start")
        {
            VolumeCommands.Claim, file, CommandContext.Namespace, node, empty,
        };
        ComposeTarget.AddTo(command);
        command.SetAction((parsed, cancellation) => VolumeCommands.RunAsync(parsed, async context =>
        {
            (string claim, string? path) = (parsed.GetValue(VolumeCommands.Claim)!, parsed.GetValue(file));
            if (parsed.GetValue(empty) == path is not null) throw new UsageException("name either an archive or --empty");
            ComposeInput? project = ComposeTarget.Read(parsed);
            bool isPlaced = parsed.GetValue(node) is null;
            if (project is not null) claim = await ProjectClaim.CreateAsync(context, project, claim, isPlaced, cancellation);
            var data = new ClaimData(context.Client, project?.Namespace ?? context.NamespaceOf(parsed), claim, cancellation);
            if (path is null) await data.LoadNothingAsync(parsed.GetValue(node));
            else Console.WriteLine($"{claim} has its data on {await LoadAsync(data, path, parsed.GetValue(node), cancellation)}");
            Console.WriteLine($"the pods of {claim} can start");
        }));
        return command;
    }

    private static async Task<string> LoadAsync(ClaimData data, string path, string? node, CancellationToken cancellation)
    {
        await using Stream input = path == "-" ? Console.OpenStandardInput() : UserFile.Open(path);
        var reader = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: 128 << 10, leaveOpen: true));
        ReadOnlySequence<byte> start = (await reader.ReadAtLeastAsync(ArchiveFormat.HeadBytes, cancellation)).Buffer;
        byte[] head = start.Slice(0, Math.Min(start.Length, ArchiveFormat.HeadBytes)).ToArray();
        if (ArchiveFormat.Refusal(head) is { } refusal) throw new VolumeFailure($"the archive cannot be loaded: {refusal}");
        bool isCompressed = head is [0x1F, 0x8B, ..];
        reader.AdvanceTo(start.Start);
        await using Stream archive = isCompressed ? new GZipStream(reader.AsStream(), CompressionMode.Decompress) : reader.AsStream();
        using var progress = new ProgressLine("sent");
        return await data.LoadAsync(archive, node, bytes =>
        {
            if (input.CanSeek) progress.Tell(input.Position, input.Length - input.Position);
            else progress.Tell(bytes, 0);
        });
    }

    public static Command Save()
    {
        var file = new Argument<string>("file") { Description = "The new tar archive; - is standard output" };
        var command = new Command("save", "Write the data of a claim as a tar archive")
        {
            VolumeCommands.Claim, file, CommandContext.Namespace,
        };
        command.SetAction((parsed, cancellation) => VolumeCommands.RunAsync(parsed, async context =>
        {
            (string claim, string path) = (parsed.GetValue(VolumeCommands.Claim)!, parsed.GetValue(file)!);
            if (path == "-" && !Console.IsOutputRedirected) throw new UsageException("an archive is not for a terminal; name a file");
            var save = new ClaimSave(context.Client, context.NamespaceOf(parsed), claim, cancellation);
            List<string> remarks = path == "-" ? await SaveAsync(save, Console.OpenStandardOutput()) : await SaveAsync(save, path);
            foreach (string remark in remarks) await Console.Error.WriteLineAsync(TerminalText.Line(remark));
            if (path != "-") Console.WriteLine($"{claim} is saved in {path}");
        }));
        return command;
    }

    /// <summary>The file gets its name only when it is whole.</summary>
    private static async Task<List<string>> SaveAsync(ClaimSave save, string path)
    {
        if (Path.Exists(path)) throw new UsageException($"{path} exists; choose another name, or - for standard output");
        if (!Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path)))) throw new UsageException($"the folder of {path} is missing");
        string unfinished = $"{path}.{Environment.ProcessId}.part";
        await using FileStream file = PrivateFiles.Open(unfinished, FileMode.Create);
        try
        {
            List<string> remarks = await SaveAsync(save, file);
            file.Flush();
            WholeFiles.Place(unfinished, path, overwrite: false);
            return remarks;
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

    private static async Task<List<string>> SaveAsync(ClaimSave save, Stream archive)
    {
        using var progress = new ProgressLine("received");
        return await save.RunAsync(archive, (bytes, about) => progress.Tell(bytes, Math.Max(0, about - bytes)));
    }
}
