using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Copies;

/// <summary>Copies databases that are being written, and lets them judge the copies.</summary>
internal sealed class CopiesRun(RackOptions options, Action<string> say) : IAsyncDisposable
{
    /// <summary>Defines a function that succeeds while a container of the machine is frozen.</summary>
    private const string IsFrozen = """
        switches=$(find /sys/fs/cgroup -name freezer.state -o -name cgroup.freeze)
        is_frozen() { for file in $switches; do read -r state <$file; case $state in FROZEN | 1) return 0 ;; esac; done; return 1; }

        """;

    private readonly Rack _rack = new(options, say);

    private BusyDatabases Databases => field ??= new BusyDatabases(_rack);

    /// <param name="volumesFolder">Takes the first machine's volumes in place of its small disk, if it is not null.</param>
    public async Task StartAsync(int scale, string? volumesFolder, CancellationToken cancellation)
    {
        await _rack.StartAsync(cancellation);
        await Wait.UntilAsync(_rack.View.NodesProblemAsync, cancellation);
        Machine first = Databases.Machine;
        if (volumesFolder is not null) Directory.CreateSymbolicLink(Path.Combine(first.Disk, first.Node, "claims"), volumesFolder);
        await Databases.StartAsync(scale);
    }

    public async Task AllowLongPausesAsync() =>
        (await _rack.KubectlAsync(null, "annotate", "--overwrite", "pvc", "data", "hive.io/copy-pause=5m")).Must();

    /// <summary>Returns the number of backups whose restored databases were sound, and had all rows.</summary>
    public async Task<int> RestoreBackupsAsync(int rounds, CancellationToken cancellation)
    {
        await Databases.EnableBackupsAsync();
        int sound = 0;
        for (int round = 1; round <= rounds; round++)
        {
            cancellation.ThrowIfCancellationRequested();
            long[] acknowledged = await Databases.CountAsync();
            ToolResult backup = await Databases.HiveAsync("backup", "now");
            string? problem = backup.ExitCode == 0 ? await Databases.JudgeRestoreAsync(round, acknowledged) : backup.All;
            await Databases.AwaitWritesAsync();
            string? entry = backup.All.Split('\n').FirstOrDefault(line => line.Contains("default/data: copied", StringComparison.Ordinal));
            say($"backup {round}: {entry?.Trim()}: {problem ?? "sound"}");
            if (problem is null) sound++;
        }
        return sound;
    }

    public async Task TellPauseAsync()
    {
        ToolResult saved = (await SaveAsync()).Must();
        say($"{new FileInfo(Databases.PathOf("data.tar")).Length >> 20} MiB: {saved.All.Trim().ReplaceLineEndings("; ")}");
    }

    /// <summary>The limit of the pause is longer than any wait here, so only the drone's death can end it.</summary>
    public async Task KillDroneDuringPauseAsync()
    {
        await AllowLongPausesAsync();
        Machine machine = Databases.Machine;
        for (int tries = 1; !await TryKillDroneAsync(machine); tries++) Assert.True(tries < 20, "no pause was caught");

        string claims = Path.Combine(machine.Disk, machine.Node, "claims");
        await Poll.UntilAsync(() => Directory.GetDirectories(claims).Length == 2, "the staged files are deleted");
        await Poll.UntilAsync(async () => await _rack.View.GetAsync($"/hive/v1/nodes/{machine.Node}/volumes") is not null, "the drone");
        await Databases.AwaitWritesAsync();
        say("the pod went on after its drone was killed during a pause");
    }

    public async ValueTask DisposeAsync()
    {
        await _rack.DisposeAsync();
        Databases.Dispose();
    }

    private Task<ToolResult> SaveAsync()
    {
        File.Delete(Databases.PathOf("data.tar"));
        return Databases.HiveAsync("volume", "save", "data", Databases.PathOf("data.tar"));
    }

    /// <summary>Returns false if the copy has ended before its pause was caught.</summary>
    private async Task<bool> TryKillDroneAsync(Machine machine)
    {
        const string StopDrone = IsFrozen + """
            read -r drone </run/service-drone
            until is_frozen; do [ ! -e /run/saved ] || exit 1; done
            kill -STOP $drone; sleep 0.2; is_frozen || { kill -CONT $drone; exit 1; }
            """;
        File.Delete($"{machine.Root}/run/saved");
        Task<ToolResult> stopping = machine.RunAsync(StopDrone);
        Task<ToolResult> saving = SaveAsync();
        await Task.WhenAny(stopping, saving);
        await File.WriteAllTextAsync($"{machine.Root}/run/saved", "");
        bool isCaught = (await stopping).ExitCode == 0;
        if (isCaught)
        {
            const string AwaitThaw = IsFrozen + "while is_frozen; do sleep 0.1; done";
            await machine.SufferAsync(Trouble.DroneKilled, async () => (await machine.RunAsync(AwaitThaw)).Must());
        }
        Assert.Equal(isCaught, (await saving).ExitCode != 0);
        return isCaught;
    }
}
