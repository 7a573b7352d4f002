using System.CommandLine;
using Hive.Commands.Applying;
using Hive.Configuration;
using Hive.Context;
using Hive.Transfer.Reading;

namespace Hive.Commands.Streams;

/// <summary><c>hive cp</c>: copies a file or folder between this machine and a container, by the container's <c>tar</c>.</summary>
internal static class CopyCommand
{
    private const string Forms = "a local path, POD:PATH or TYPE/NAME:PATH";

    private static readonly Argument<string> From = new("source") { Description = $"The file or folder: {Forms}" };
    private static readonly Argument<string> To = new("target") { Description = "Its new name, or an existing folder to put it into" };
    private static readonly Option<string?> InContainer = new("--container", "-c") { Description = "Container" };

    public static Command Create()
    {
        var command = new Command("cp", "Copy a file or folder into or out of a container that has sh and tar")
        {
            From, To, InContainer, CommandContext.Namespace,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context => CopyAsync(context, parsed, cancellation)));
        return command;
    }

    private static async Task<int> CopyAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        (string? fromPod, string source) = Split(parsed.GetRequiredValue(From));
        (string? toPod, string target) = Split(parsed.GetRequiredValue(To));
        if ((fromPod is null) == (toPod is null))
        {
            throw new UsageException("one side must be in a container, and the other one local, as in: hive cp deploy/web:/etc/hosts .");
        }
        string space = context.NamespaceOf(parsed);
        string pod = await ObjectCommands.PodOfAsync(context, fromPod ?? toPod!, space, cancellation);
        var container = new ContainerProgram(context.Client, space, pod, parsed.GetValue(InContainer), cancellation);
        try
        {
            int code = toPod is null
                ? await DownloadAsync(container, source, target, cancellation)
                : await UploadAsync(container, source, target, cancellation);
            if (code != 0) throw new RefusalException($"the copy is not complete: a command in the pod {pod} has failed");
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            throw new RefusalException($"the copy is not complete: {failure.Message}");
        }
        Console.WriteLine($"copied {source} {(toPod is null ? "from" : "to")} the pod {pod}");
        return 0;
    }

    /// <summary>A local path with a colon must begin with a dot or a slash.</summary>
    private static (string? Pod, string Path) Split(string word) => word.Split(':', 2) switch
    {
        [['.' or '/', ..], ..] or [[_, ..]] => (null, word),
        [[_, ..] pod, [_, ..] path] => (pod, path[0] == '/' ? path : "./" + path),
        _ => throw new UsageException($"\"{word}\" is not {Forms}"),
    };

    private static async Task<int> UploadAsync(ContainerProgram container, string source, string target, CancellationToken cancellation)
    {
        if (!Path.Exists(source)) throw new UsageException($"the file or folder \"{source}\" does not exist");
        bool isIntoFolder = await HasAsync(container, "-d", target);
        if (!isIntoFolder && target.EndsWith('/')) throw new RefusalException($"the container has no folder {target}");
        string name = NameOf(isIntoFolder ? source : target);
        string folder = isIntoFolder ? target : Path.GetDirectoryName(target)!;
        string resolved = LocalProjectFiles.Resolve(Path.TrimEndingDirectorySeparator(source));
        // An existing folder may be a volume whose parent is read-only, so the files are unpacked inside it.
        bool isMerged = Directory.Exists(resolved) && await HasAsync(container, "-d", Path.Combine(folder, name));
        if (isMerged) (folder, name) = (Path.Combine(folder, name), ".");
        return await container.RunAsync(CopyUpload.CommandFor(folder),
            write: archive => CopyUpload.PackAsync(resolved, name, archive, cancellation));
    }

    private static async Task<int> DownloadAsync(ContainerProgram container, string source, string target, CancellationToken cancellation)
    {
        bool isFolder = await HasAsync(container, "-d", source);
        if (!isFolder && !await HasAsync(container, "-f", source)) throw new RefusalException($"the container has no file {source}");
        if (Directory.Exists(target)) target = Path.Combine(target, NameOf(source));
        string parent = Path.GetDirectoryName(Path.GetFullPath(target)) ?? "/";
        if (!Directory.Exists(parent)) throw new UsageException($"the folder {parent} does not exist");

        // With -h, tar follows a link. Each file of a mounted Secret is one.
        string[] words = isFolder
            ? ["tar", "-cf", "-", "-C", source, "."]
            : ["tar", "-chf", "-", "-C", Path.GetDirectoryName(source)!, "./" + NameOf(source)];
        return await container.RunAsync(words, read: archive => CopyArchive.UnpackAsync(archive, target, isFolder, cancellation));
    }

    /// <summary>As with <c>cp</c>, a path that ends in a dot means the content of its folder.</summary>
    private static string NameOf(string path) => Path.GetFileName(path.TrimEnd('/')) is not ("" or "..") and var name ? name : ".";

    private static async Task<bool> HasAsync(ContainerProgram container, string test, string path)
    {
        const int No = 3;
        string script = $"command -v tar >/dev/null || exit 1; test {test} \"$0\" || exit {No}";
        return await container.RunAsync(["sh", "-c", script, path]) switch
        {
            0 => true,
            No => false,
            _ => throw new RefusalException("the container must have sh and tar. `hive volume save` reads a claim without them"),
        };
    }
}
