using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Hive.Commands.Images;
using Hive.Compose;
using Hive.Configuration;
using Hive.Context;
using Hive.Images.Store;
using Hive.Platform.Programs;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>
/// Lets this machine's Docker or Podman build the images of a Compose project, and pushes them. The
/// tag of each follows from its content, so only a changed image starts a rollout.
/// </summary>
internal static class ImageBuilder
{
    private const int TagLength = 12;

    private static readonly TimeSpan LongestBuild = TimeSpan.FromHours(6);
    private static readonly string[] Engines = ["docker", "podman"];

    public static bool IsVersionOf(ImageBuild build, string image)
    {
        string prefix = PrefixOf(build);
        if (!image.StartsWith(prefix, StringComparison.Ordinal)) return false;
        string hash = image[prefix.Length..];
        return hash.Length == TagLength && hash.All(char.IsAsciiHexDigitLower);
    }

    /// <summary>Returns the pushed name for the name of each build. Pushes nothing unless all builds succeed.</summary>
    public static async Task<Dictionary<string, string>> BuildAndPushAsync(
        CommandContext context, IReadOnlyList<ImageBuild> builds, CancellationToken cancellation)
    {
        string engine = FindEngine();
        DirectoryInfo folder = Directory.CreateTempSubdirectory("hive-build-");
        try
        {
            foreach (ImageBuild build in builds) await BuildAsync(engine, build, folder.FullName, cancellation);
            var pushed = new Dictionary<string, string>();
            foreach (ImageBuild build in builds)
            {
                string file = Path.Combine(folder.FullName, "image.tar");
                await RunAsync(engine, ["save", $"--output={file}", "--", TaggedName(build)], build, cancellation);
                pushed[build.Image] = await PushAsync(context, build, file, cancellation);
                File.Delete(file);
            }
            return pushed;
        }
        finally
        {
            Platform.FileTree.Delete(folder.FullName);
        }
    }

    /// <summary>Without a tag, an engine would save all versions of the image.</summary>
    private static string TaggedName(ImageBuild build) =>
        build.Image.LastIndexOf(':') > build.Image.LastIndexOf('/') ? build.Image : build.Image + ":latest";

    private static string PrefixOf(ImageBuild build) => TaggedName(build) + "-";

    private static string FindEngine()
    {
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries);
        return Engines.SelectMany(name => folders.Select(folder => Path.Combine(folder, name))).FirstOrDefault(File.Exists)
            ?? throw new UsageException("the key build needs docker or podman on this machine. "
                + "Install one, or bring the image with `hive image push` and add --no-build");
    }

    private static async Task BuildAsync(string engine, ImageBuild build, string folder, CancellationToken cancellation)
    {
        Console.WriteLine($"building {build.Image}");
        List<string> options = [$"--tag={TaggedName(build)}", .. build.Options];
        if (build.InlineDockerfile is { } text)
        {
            string file = Path.Combine(folder, "Dockerfile");
            await File.WriteAllTextAsync(file, text, cancellation);
            options.Add($"--file={file}");
        }
        await RunAsync(engine, ["build", .. options, "--", build.Context], build, cancellation);
    }

    private static async Task<string> PushAsync(CommandContext context, ImageBuild build, string file, CancellationToken cancellation)
    {
        using ImageArchive archive = ArchiveSource.Open(file, cancellation);
        string ids = string.Concat(archive.Images.Select(archive.IdOf).Distinct().Order(StringComparer.Ordinal));
        string name = PrefixOf(build) + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(ids)))[..TagLength];
        int code = await ImageCommands.PushArchiveAsync(context, archive, name, cancellation);
        return code == 0 ? name : throw new RefusalException($"the push of {name} has failed; no service was changed");
    }

    private static async Task RunAsync(string engine, string[] arguments, ImageBuild build, CancellationToken cancellation)
    {
        // The engine writes to the user's terminal.
        var call = new ProgramCall(new ProcessStartInfo(engine, arguments), LongestBuild);
        ProgramResult result = await ProgramRunner.RunAsync(call, cancellation);
        if (result.ExitCode == 0) return;
        string reason = result.ExitCode is { } code ? $"exit code {code}" : result.Error;
        throw new RefusalException($"{Path.GetFileName(engine)} could not {arguments[0]} {build.Image} ({reason}); no service was changed");
    }
}
