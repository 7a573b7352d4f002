using Hive.Images.Manifests;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>An image of the process runtime: folders on this machine, and the program to run.</summary>
/// <param name="Layers">The lowest first. Only a pulled or pushed image has more than one.</param>
internal sealed record ProcessImage(string Id, IReadOnlyList<string> Layers, ImageDefaults Defaults)
{
    /// <summary>As <c>REPOSITORY@DIGEST</c>. Empty if the image was not pulled.</summary>
    public string Digest { get; init; } = "";

    /// <summary>The only layer.</summary>
    public string Root => Layers.Single();

    /// <summary>True if this is the machine's own root.</summary>
    public bool IsHost => Layers is ["/"];
}

/// <summary>Finds the images that need neither crun nor runc: built-in ones, and directories under <c>images/</c>.</summary>
internal sealed class ProcessImages(ProcessPaths paths, bool isolated)
{
    private readonly Lock _writing = new();

    public bool Has(string reference) => reference == BuiltInImages.Host || BuiltInImages.AppletOf(reference) is not null
        || (isolated && Directory.Exists(Path.Combine(paths.Image(reference), "rootfs")));

    /// <summary>An image that contains only the cell.</summary>
    public ProcessImage OfCell() => Find(BuiltInImages.Pause)!;

    public ProcessImage? Find(string reference)
    {
        if (reference == BuiltInImages.Host) return new ProcessImage($"host:{reference}", ["/"], Starting([]));
        if (BuiltInImages.AppletOf(reference) is { } applet) return BuiltIn(reference, applet);
        string directory = paths.Image(reference);
        string root = Path.Combine(directory, "rootfs");
        if (!isolated || !Directory.Exists(root)) return null;
        ImageRecord record = RecordFiles.TryRead(Path.Combine(directory, "image.json"), ProcessJson.Default.ImageRecord)
            ?? new ImageRecord(null, null, null, null);
        return new ProcessImage($"directory:{reference}", [root], Starting(record.Entrypoint ?? []) with
        {
            Arguments = record.Cmd ?? [],
            Environment = record.Env ?? [],
            WorkingDirectory = record.WorkingDir ?? "/",
        });
    }

    private ProcessImage BuiltIn(string reference, string applet)
    {
        string root = Path.Combine(paths.Image(reference), "rootfs");
        string cell = Path.Combine(root, BuiltInImages.CellPath[1..]);
        byte[] bytes = BuiltInImages.Cell();
        lock (_writing)
        {
            if (!File.Exists(cell) || !SystemFile.ReadBytes(cell).AsSpan().SequenceEqual(bytes))
            {
                foreach ((string name, UnixFileMode mode) in BuiltInImages.FoldersOf(applet))
                {
                    Directory.CreateDirectory(Path.Combine(root, name)).UnixFileMode = mode;
                }
                ProgramFile.Write(cell, bytes);
            }
        }
        // Without its own root, the program runs from its place on this machine.
        return new ProcessImage($"built-in:{reference}", [root], Starting([isolated ? BuiltInImages.CellPath : cell, applet]));
    }

    private static ImageDefaults Starting(string[] entrypoint) => new() { Entrypoint = entrypoint, WorkingDirectory = "/" };
}
