using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Copies;

/// <summary>Copies databases that are being written, and lets them judge the copies.</summary>
internal sealed class CopiesRun(Rack rack, Action<string> say) : IDisposable
{
    /// <summary>Defines a function that succeeds while a container of the machine is frozen.</summary>
    private const string IsFrozen = """
        switches=$(find /sys/fs/cgroup -name freezer.state -o -name cgroup.freeze)
        is_frozen() { for file in $switches; do read -r state <$file; case $state in FROZEN | 1) return 0 ;; esac; done; return 1; }

        """;

    private readonly BusyDatabases _databases = new(rack);
    private int _backups;

    /// <summary>If true, the cluster already has the databases' image and a repository for backups.</summary>
    public bool IsBesideShop { get; init; }

    /// <param name="volumesFolder">Takes the first machine's volumes in place of its small disk, if it is not null.</param>
    public async Task StartAsync(int scale, string? volumesFolder)
    {
        Machine first = _databases.Machine;
        if (volumesFolder is not null) Directory.CreateSymbolicLink(Path.Combine(first.Disk, first.Node, "claims"), volumesFolder);
        if (!IsBesideShop) await _databases.PushImageAsync();
        await _databases.StartAsync(scale);
    }

    public async Task AllowLongPausesAsync() =>
        (await rack.KubectlAsync(null, "annotate", "--overwrite", "pvc", "data", "hive.io/copy-pause=5m")).Must();

    /// <summary>The restored databases must be sound, and have all rows.</summary>
    public async Task RestoreBackupAsync()
    {
        if (++_backups == 1 && !IsBesideShop) await _databases.EnableBackupsAsync();
        long[] acknowledged = await _databases.CountAsync();
        ToolResult backup = (await _databases.HiveAsync("backup", "now")).Must();
        string? problem = await _databases.JudgeRestoreAsync(_backups, acknowledged);
        await _databases.AwaitWritesAsync();
        string? entry = backup.All.Split('\n').FirstOrDefault(line => line.Contains("default/data: copied", StringComparison.Ordinal));
        say($"backup {_backups}: {entry?.Trim()}: {problem ?? "sound"}");
        if (problem is not null) throw new LostDataException($"the restored databases are not sound: {problem}");
    }

    public async Task TellPauseAsync()
    {
        ToolResult saved = (await SaveAsync()).Must();
        say($"{new FileInfo(_databases.PathOf("data.tar")).Length >> 20} MiB: {saved.All.Trim().ReplaceLineEndings("; ")}");
    }

    /// <summary>The limit of the pause is longer than any wait here, so only the drone's death can end it.</summary>
    public async Task KillDroneDuringPauseAsync()
    {
        await AllowLongPausesAsync();
        Machine machine = _databases.Machine;
        string claims = Path.Combine(machine.Disk, machine.Node, "claims");
        int volumes = Directory.GetDirectories(claims).Length;
        for (int tries = 1; !await TryKillDroneAsync(machine); tries++) Assert.True(tries < 20, "no pause was caught");
        await Poll.UntilAsync(() => Directory.GetDirectories(claims).Length == volumes, "the staged files are deleted");
        await Poll.UntilAsync(async () => await rack.View.GetAsync($"/hive/v1/nodes/{machine.Node}/volumes") is not null, "the drone");
        await _databases.AwaitWritesAsync();
        say("the pod went on after its drone was killed during a pause");
    }

    public void Dispose() => _databases.Dispose();

    private Task<ToolResult> SaveAsync()
    {
        File.Delete(_databases.PathOf("data.tar"));
        return _databases.HiveAsync("volume", "save", "data", _databases.PathOf("data.tar"));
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
