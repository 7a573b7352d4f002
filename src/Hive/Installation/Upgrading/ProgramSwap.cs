using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Context;
using Hive.Features.Upgrades;
using Hive.Platform;
using Hive.Primitives;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>The three programs of a machine in an upgrade: the installed, the next and the previous one.</summary>
internal sealed class ProgramSwap(InstalledFiles files, CancellationToken cancellation)
{
    private const UnixFileMode Runnable = (UnixFileMode)0b111_101_101;

    /// <summary>Does all that needs space or the network, and leaves the installed program alone.</summary>
    public async Task PrepareAsync(UpgradeLink link, Executable program, int level)
    {
        string folder = Path.GetDirectoryName(files.InstalledProgram)!, copy = files.PreviousProgram + WholeFiles.Unfinished;
        long bytes = program.Bytes + new FileInfo(files.InstalledProgram).Length;
        string? shortage = Executable.Shortage(folder, bytes, DiskCalls.SpaceAt(folder)?.AvailableBytes);
        if (shortage is not null) throw new UpgradeException(shortage);
        await link.FetchAsync(program, files.NextProgram, cancellation);
        File.SetUnixFileMode(files.NextProgram, Runnable);
        CheckVersion(await TimedCall.RunAsync([files.NextProgram, "version", "-o", "json"], TimedCall.Usual, cancellation), level);
        WholeFiles.Sync(files.NextProgram);
        File.Copy(files.InstalledProgram, copy, overwrite: true);
        WholeFiles.Place(copy, files.PreviousProgram);
    }

    /// <summary>The files may have changed while the machine waited for its turn.</summary>
    public void CheckPrepared(Executable program)
    {
        bool isIntact = ProgramCopy.DigestOf(files.NextProgram) == program.Digest
            && ProgramCopy.DigestOf(files.PreviousProgram) == ProgramCopy.DigestOf(files.InstalledProgram);
        if (!isIntact) throw new UpgradeException("its programs have changed since they were checked");
    }

    public void InstallNext() => WholeFiles.Rename(files.NextProgram, files.InstalledProgram);

    public void InstallPrevious()
    {
        if (File.Exists(files.PreviousProgram)) WholeFiles.Rename(files.PreviousProgram, files.InstalledProgram);
    }

    /// <summary>Lets the installed program write its own units or texts.</summary>
    public Task WriteAsync(string which) => TimedCall.RunAsync(
        [files.InstalledProgram, MachineUpgradeCommand.Name, "--prefix", files.Prefix, "--write", which], TimedCall.Usual, cancellation);

    /// <param name="told">The output of the new program's <c>version</c>.</param>
    private static void CheckVersion(string told, int level)
    {
        int readable = LevelIn(told)
            ?? throw new UpgradeException("the file is not Hive, or a release without `hive upgrade`");
        if (readable >= level) return;
        throw new UpgradeException($"the program reads format level {readable}, and the cluster has {level}; only a restore goes back");
    }

    private static int? LevelIn(string told)
    {
        try
        {
            JsonNode? stated = (DeepJson.Parse(told) as JsonObject)?["formatLevel"];
            return stated is JsonValue value && value.TryGetValue(out int level) ? level : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
