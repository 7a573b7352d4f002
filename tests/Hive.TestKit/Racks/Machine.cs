using System.Diagnostics;
using System.Globalization;

namespace Hive.TestKit.Racks;

/// <summary>The files with the copies of a machine's disks.</summary>
public sealed record MachineSnapshot(Machine Machine, IReadOnlyDictionary<Parts, string> Copies);

/// <summary>
/// A machine with a queen, a drone and possibly an engine. The script <c>boot</c> runs it. It can have
/// several troubles at once, and also one trouble for several reasons.
/// </summary>
public sealed class Machine : IAsyncDisposable
{
    public const string Queen = "queen", Drone = "drone", Engine = "engine";
    private readonly SemaphoreSlim _turn = new(1);
    private readonly List<(Trouble Trouble, Parts Parts)> _troubles = [(Trouble.PowerOff, Parts.Both)];
    private readonly Dictionary<Parts, Disk> _disks;
    private readonly Site _site;
    private readonly string _folder, _logs;
    private readonly Action<Trouble, Parts, Period?> _tell;
    private readonly FalseClock _clock;
    private Process? _boot;

    /// <param name="tell">Called when a trouble begins, and with its period when it has ended.</param>
    public Machine(Site site, int number, string folder, string logs, Action<Trouble, Parts, Period?> tell)
    {
        (_site, Number, _folder, _logs, _tell) = (site, number, folder, logs, tell);
        foreach (string part in (string[])["images", "services", "held", "ended"]) Directory.CreateDirectory(Path.Combine(folder, part));
        _clock = new FalseClock(Path.Combine(folder, "clock"));
        _disks = new()
        {
            [Parts.Queen] = new(QueenDisk, Path.Combine(Images, Queen)),
            [Parts.Drone] = new(Disk, Path.Combine(Images, Drone)),
        };
    }

    public int Number { get; }

    /// <summary>Null if the machine cannot have <see cref="Trouble.SyncsSlow"/>.</summary>
    public SlowSyncs? Syncs { get; set; }

    /// <summary>If true, its services run without libfaketime, which costs processor time. The clock then has no troubles.</summary>
    public bool HasTrueClock { get; init; }

    public bool HasSystemd { get; private set; }

    public string Node => SiteCluster.Drone(Number);

    /// <summary>The disk of the drone, the engine and the volumes.</summary>
    public string Disk => Path.Combine(_folder, "disk");

    public string QueenDisk => Path.Combine(_folder, "queen-disk");

    /// <summary>The files that a machine with systemd has written outside <c>/var/lib/hive</c>. Devices mark deletions.</summary>
    public string Changes => Path.Combine(QueenDisk, "upper");

    /// <summary>The root folder of the running machine, as this process sees it.</summary>
    public string Root => $"/proc/{FirstProcess}/root";

    /// <summary>The id of the running machine's first process, as this process sees it.</summary>
    public int FirstProcess => int.Parse(File.ReadAllText(Path.Combine(_folder, "init")), CultureInfo.InvariantCulture);

    public bool IsOn => _boot is not null;

    private string Images => Path.Combine(_folder, "images");

    public async Task MountDisksAsync(int? droneMebibytes = null, int? queenMebibytes = null)
    {
        if (queenMebibytes is { } ofQueen) _disks[Parts.Queen].Mebibytes = ofQueen;
        if (droneMebibytes is { } size) _disks[Parts.Drone].Mebibytes = size;
        (await Tool.RunAsync("mount", ["-t", "tmpfs", "tmpfs", Images])).Must();
        foreach (Disk disk in _disks.Values) await disk.CreateAsync();
    }

    /// <summary>The machine must be off.</summary>
    public Task ReplaceDisksAsync() => InTurnAsync(() => Task.WhenAll(_disks.Values.Select(disk => disk.ReplaceAsync())));

    public Task CopyDiskAsync(Parts part, Machine to) => InTurnAsync(() => _disks[part].CopyToAsync(to._disks[part]));

    /// <summary>Copies both disks at one moment, as a hypervisor does. The machine must have no trouble of a disk.</summary>
    public async Task<MachineSnapshot> TakeSnapshotAsync()
    {
        Dictionary<Parts, string> copies = [];
        await SufferAsync(Trouble.DiskStalled, async () =>
        {
            foreach ((Parts part, Disk disk) in _disks) copies[part] = await disk.SaveAsync();
        });
        return new MachineSnapshot(this, copies);
    }

    /// <summary>The machine must be off. A snapshot can be restored once.</summary>
    public Task RestoreAsync(MachineSnapshot snapshot) =>
        InTurnAsync(() => Task.WhenAll(snapshot.Copies.Select(copy => _disks[copy.Key].RestoreAsync(copy.Value))));

    /// <summary>
    /// Gives a new machine systemd instead of the services of <see cref="Install"/>. <see cref="Disk"/>
    /// is then its <c>/var/lib/hive</c>, and <see cref="QueenDisk"/> has all other files that it writes.
    /// </summary>
    /// <param name="shares">Folders of this machine, each with its path on the new one.</param>
    public void UseSystemd(params (string Folder, string Path)[] shares)
    {
        foreach ((string folder, string path) in shares)
        {
            string link = Path.Join(_folder, "shared", path);
            Directory.CreateDirectory(Path.GetDirectoryName(link)!);
            Directory.CreateSymbolicLink(link, folder);
        }
        HasSystemd = true;
    }

    /// <summary>Adds a service, which starts with the machine. Programs in Go do not notice the machine's clock.</summary>
    public void Install(string service, params string[] command)
    {
        (string program, string[] arguments) = (command[0], command[1..]);
        if (service != Engine && !HasTrueClock) (program, arguments) = _clock.Wrap(program, arguments);
        if (service != Engine && Syncs is not null) (program, arguments) = Syncs.Wrap(program, arguments);
        IEnumerable<string> words = arguments.Prepend(program).Select(word => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'");
        File.WriteAllText(Path.Combine(_folder, "services", service), $"exec {string.Join(' ', words)}\n");
    }

    /// <summary>Switches the machine on for the first time, or after <see cref="StopAsync"/>.</summary>
    public Task StartAsync() => ChangeAsync(Trouble.PowerOff, Parts.Both, begins: false);

    /// <summary>Cuts the power.</summary>
    public Task StopAsync() => ChangeAsync(Trouble.PowerOff, Parts.Both, begins: true);

    /// <summary>Has a trouble while <paramref name="meanwhile"/> runs.</summary>
    public async Task SufferAsync(Trouble trouble, Func<Task> meanwhile, Parts parts = Parts.Both)
    {
        TimeSpan from = Period.Now;
        _tell(trouble, parts, null);
        await ChangeAsync(trouble, parts, begins: true);
        try
        {
            await meanwhile();
        }
        finally
        {
            await ChangeAsync(trouble, parts, begins: false);
            _tell(trouble, parts, Period.Since(from));
        }
    }

    /// <summary>Runs a shell command on the machine.</summary>
    public Task<ToolResult> RunAsync(string command) => RunAsync(["sh", "-ec", command], Tool.Timeout);

    /// <summary>Fails if the machine is off, because another process may have the id of its first one by then.</summary>
    public async Task<ToolResult> RunAsync(string[] command, TimeSpan timeout)
    {
        if (_boot is null) return new ToolResult(1, "", $"machine {Number} is off");
        string first = (await File.ReadAllTextAsync(Path.Combine(_folder, "init"))).Trim();
        return await Tool.RunAsync("nsenter", ["--all", "--target", first, .. command], timeout: timeout);
    }

    /// <summary>Sets how far the wall clock of the queen and the drone is ahead.</summary>
    public void SetClock(TimeSpan ahead) => _clock.Set(ahead);

    /// <summary>Runs a program on the machine, with the clock of its queen and its drone.</summary>
    public Task<ToolResult> RunWithClockAsync(string program, params string[] arguments)
    {
        (string wrapper, string[] wrapped) = _clock.Wrap(program, arguments);
        return RunAsync([wrapper, .. wrapped], Tool.Timeout);
    }

    /// <summary>The services that have ended by themselves since the last call.</summary>
    public Harm[] TakeCrashes()
    {
        string file = Path.Combine(_folder, "crashes");
        string[] lines = File.Exists(file) ? File.ReadAllLines(file) : [];
        File.Delete(file);
        return [.. lines.Select(line => line.Split(' ')).Select(words =>
        {
            var ended = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(words[0], CultureInfo.InvariantCulture));
            TimeSpan at = Period.Now - (DateTimeOffset.UtcNow - ended);
            return new Harm(HarmKind.Crash, Number, new Period(at, at), $"its {words[1]} ended with {words[2]}");
        })];
    }

    public async ValueTask DisposeAsync()
    {
        await SwitchOffAsync();
        foreach (Disk disk in _disks.Values) await disk.RemoveAsync();
        await Tool.RunAsync("umount", ["-l", Images]);
        _turn.Dispose();
    }

    private bool Has(params Trouble[] troubles) => _troubles.Any(had => troubles.Contains(had.Trouble));

    private bool HasAt(Trouble trouble, Parts parts) => _troubles.Any(had => had.Trouble == trouble && (had.Parts & parts) != 0);

    private async Task ChangeAsync(Trouble trouble, Parts parts, bool begins)
    {
        await InTurnAsync(() =>
        {
            if (begins) _troubles.Add((trouble, parts));
            else _troubles.Remove((trouble, parts));
            return ApplyAsync(trouble);
        });
        // A service may end only after another trouble has, so this waits outside the turn.
        string? ended = trouble switch
        {
            Trouble.QueenKilled or Trouble.QueenStopped => Queen,
            Trouble.DroneKilled or Trouble.DroneStopped => Drone,
            Trouble.EngineKilled => Engine,
            _ => null,
        };
        if (begins && ended is not null) await Poll.UntilAsync(() => !IsRunning(ended), $"the {ended} has ended");
    }

    private async Task InTurnAsync(Func<Task> change)
    {
        await _turn.WaitAsync();
        try
        {
            await change();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Brings the part of the machine that this trouble concerns in line with all present troubles.</summary>
    private async Task ApplyAsync(Trouble trouble)
    {
        switch (trouble)
        {
            case Trouble.PowerOff:
                // Unplugged first, so that its connections are not closed in order.
                await ApplyAsync(Trouble.Unplugged);
                await (Has(trouble) ? CutPowerAsync() : BootAsync());
                break;
            case Trouble.Unplugged:
                await _site.PlugAsync(Number, !Has(Trouble.Unplugged, Trouble.PowerOff));
                break;
            case Trouble.LinkDown:
                await _site.RunAsync(Number, $"ip link set eth0 {(Has(trouble) ? "down" : "up")}");
                break;
            case Trouble.QueenKilled or Trouble.QueenStopped:
                await HoldAsync(Queen, Has(Trouble.QueenKilled, Trouble.QueenStopped), Has(Trouble.QueenKilled) ? "KILL" : "TERM");
                break;
            case Trouble.DroneKilled or Trouble.DroneStopped:
                await HoldAsync(Drone, Has(Trouble.DroneKilled, Trouble.DroneStopped), Has(Trouble.DroneKilled) ? "KILL" : "TERM");
                break;
            case Trouble.EngineKilled:
                await HoldAsync(Engine, Has(trouble), "KILL");
                break;
            case Trouble.EngineFrozen:
                await SignalAsync(Engine, Has(trouble) ? "STOP" : "CONT");
                break;
            case Trouble.FirewallFlushed when Has(trouble):
                await _site.RunAsync(Number, "nft flush ruleset");
                break;
            case Trouble.DiskFull or Trouble.DiskStalled or Trouble.DiskReadOnly:
                foreach ((Parts part, Disk disk) in _disks)
                {
                    await disk.SetAsync(HasAt(Trouble.DiskStalled, part), HasAt(Trouble.DiskReadOnly, part), HasAt(Trouble.DiskFull, part));
                }
                break;
            case Trouble.InboundCut or Trouble.OutboundCut or Trouble.PortCut:
                await _site.RunAsync(Number, CutLinks.Command(HasAt));
                break;
            case Trouble.SyncsSlow:
                if (Has(trouble)) Syncs!.Set(300, 8000);
                else Syncs!.End();
                break;
            case Trouble.Paused or Trouble.PausedWithAll:
                await SignalAsync(Queen, HasAt(trouble, Parts.Queen) ? "STOP" : "CONT");
                await SignalAsync(Drone, HasAt(trouble, Parts.Drone) ? "STOP" : "CONT");
                break;
            case Trouble.ShuttingDown when Has(trouble) && _boot is not null:
                (await RunAsync("mkdir -p /run/systemd/system /run/bin; cd /run/bin; "
                    + @"printf '#!/bin/sh\necho stopping\n' >systemctl; chmod +x systemctl")).Must();
                break;
            case Trouble.ClockAhead or Trouble.ClockBehind:
                _clock.Set(TimeSpan.FromHours(Has(Trouble.ClockBehind) ? -48 : Has(Trouble.ClockAhead) ? 2 : 0));
                break;
            default:
                break;
        }
    }

    private async Task HoldAsync(string service, bool isHeld, string signal)
    {
        string mark = Path.Combine(_folder, "held", service);
        if (!isHeld)
        {
            File.Delete(Path.Combine(_folder, "ended", service));
            File.Delete(mark);
            return;
        }
        await File.WriteAllTextAsync(mark, "");
        await SignalAsync(service, signal);
    }

    private bool IsRunning(string service) => _boot is not null && File.Exists($"{Root}/run/service-{service}");

    /// <summary>Does nothing if the service does not run. Its process id is valid only inside the machine.</summary>
    private Task SignalAsync(string service, string signal) =>
        _boot is null ? Task.CompletedTask : RunAsync($"kill -{signal} $(cat /run/service-{service})");

    private async Task BootAsync()
    {
        if (_boot is not null) return;
        foreach (Disk disk in _disks.Values) await disk.RepairAsync();
        await ApplyAsync(Trouble.DiskStalled);
        _boot = Tool.Start(
            "nsenter", [$"--net={_site.Place(Number)}", Path.Combine(Rack.Files, "boot"), $"machine-{Number}", _folder, _logs]);
        if (await _boot.StandardOutput.ReadLineAsync() is null)
        {
            throw new InvalidOperationException($"machine {Number} does not start: {await _boot.StandardError.ReadToEndAsync()}");
        }
        if (HasSystemd) await UntilLoginIsPossibleAsync();
    }

    /// <summary>An earlier command could lose its files, because the boot empties <c>/tmp</c>.</summary>
    private async Task UntilLoginIsPossibleAsync()
    {
        await Poll.UntilAsync(() => File.Exists($"{Root}/run/systemd/private"), "systemd listens");
        (await RunAsync("systemctl start basic.target")).Must();
    }

    private async Task CutPowerAsync()
    {
        await SwitchOffAsync();
        await _site.ResetAsync(Number);
        await ApplyAsync(Trouble.LinkDown);
        await ApplyAsync(Trouble.PortCut);
    }

    private async Task SwitchOffAsync()
    {
        _boot?.StandardInput.Close();
        foreach (Disk disk in _disks.Values) await disk.ThawAsync();
        if (_boot is null) return;
        await _boot.WaitForExitAsync();
        _boot.Dispose();
        _boot = null;
    }
}
