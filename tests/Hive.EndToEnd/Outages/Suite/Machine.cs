using System.Diagnostics;
using System.Globalization;
using Hive.EndToEnd.World;
using Hive.Jepsen.Members;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>
/// A machine with a queen, a drone and possibly an engine. The script <c>boot</c> runs it. It can have
/// several troubles at once, and also one trouble for several reasons.
/// </summary>
public sealed class Machine : IAsyncDisposable
{
    public const string Queen = "queen", Drone = "drone", Engine = "engine";
    private const int DiskMebibytes = 512;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly List<Trouble> _troubles = [Trouble.PowerOff];
    private readonly Site _site;
    private readonly string _folder, _logs;
    private readonly Action<Trouble, Period?> _tell;
    private readonly FalseClock _clock;
    private Process? _boot;

    /// <param name="tell">Called when a trouble begins, and with its period when it has ended.</param>
    public Machine(Site site, int number, string folder, string logs, Action<Trouble, Period?> tell)
    {
        (_site, Number, _folder, _logs, _tell) = (site, number, folder, logs, tell);
        foreach (string part in (string[])["disk", "services", "held"]) Directory.CreateDirectory(Path.Combine(folder, part));
        _clock = new FalseClock(Path.Combine(folder, "clock"));
    }

    public int Number { get; }

    public string Node => SiteCluster.Drone(Number);

    public string Disk => Path.Combine(_folder, "disk");

    private string Ballast => Path.Combine(Disk, "ballast");

    public async Task MountDiskAsync() =>
        (await Tool.RunAsync("mount", ["-t", "tmpfs", "-o", $"size={DiskMebibytes}m", "tmpfs", Disk])).Must();

    /// <summary>Adds a service, which starts with the machine. Programs in Go do not notice the machine's clock.</summary>
    public void Install(string service, params string[] command)
    {
        (string program, string[] arguments) = service == Engine ? (command[0], command[1..]) : _clock.Wrap(command[0], command[1..]);
        IEnumerable<string> words = arguments.Prepend(program).Select(word => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'");
        File.WriteAllText(Path.Combine(_folder, "services", service), $"exec {string.Join(' ', words)}\n");
    }

    /// <summary>Switches the machine on for the first time.</summary>
    public Task StartAsync() => ChangeAsync(Trouble.PowerOff, begins: false);

    /// <summary>Has a trouble while <paramref name="meanwhile"/> runs.</summary>
    public async Task SufferAsync(Trouble trouble, Func<Task> meanwhile)
    {
        TimeSpan from = Period.Now;
        _tell(trouble, null);
        await ChangeAsync(trouble, begins: true);
        try
        {
            await meanwhile();
        }
        finally
        {
            await ChangeAsync(trouble, begins: false);
            _tell(trouble, Period.Since(from));
        }
    }

    /// <summary>Runs a shell command on the machine, which must be on.</summary>
    public async Task<ToolResult> RunAsync(string command) => await Tool.RunAsync(
        "nsenter", ["--all", "--target", (await File.ReadAllTextAsync(Path.Combine(_folder, "init"))).Trim(), "sh", "-ec", command]);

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
        await Tool.RunAsync("umount", ["-l", Disk]);
        _turn.Dispose();
    }

    private bool Has(params Trouble[] troubles) => _troubles.Any(troubles.Contains);

    private async Task ChangeAsync(Trouble trouble, bool begins)
    {
        await _turn.WaitAsync();
        try
        {
            if (begins) _troubles.Add(trouble);
            else _troubles.Remove(trouble);
            await ApplyAsync(trouble);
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
            case Trouble.QueenKilled:
                await HoldAsync(Queen, Has(trouble), "KILL");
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
            case Trouble.DiskFull:
                // dd fails when the disk is full.
                string[] filling = ["if=/dev/zero", $"of={Ballast}", "bs=1M", $"count={DiskMebibytes}", "oflag=append", "conv=notrunc"];
                if (Has(trouble)) await Tool.RunAsync("dd", filling);
                else File.Delete(Ballast);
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
            File.Delete(mark);
            return;
        }
        await File.WriteAllTextAsync(mark, "");
        await SignalAsync(service, signal);
        await Poll.UntilAsync(() => _boot is null || !File.Exists(ServiceFile(service)), $"the {service} has ended");
    }

    /// <summary>The file with the process id of a running service, as this process sees it.</summary>
    private string ServiceFile(string service) =>
        $"/proc/{File.ReadAllText(Path.Combine(_folder, "init")).Trim()}/root/run/service-{service}";

    /// <summary>Does nothing if the service does not run. Its process id is valid only inside the machine.</summary>
    private Task SignalAsync(string service, string signal) =>
        _boot is null ? Task.CompletedTask : RunAsync($"kill -{signal} $(cat /run/service-{service})");

    private async Task BootAsync()
    {
        if (_boot is not null) return;
        _boot = Tool.Start(
            "nsenter", [$"--net={_site.Place(Number)}", Path.Combine(Rack.Files, "boot"), $"machine-{Number}", _folder, _logs]);
        if (await _boot.StandardOutput.ReadLineAsync() is not null) return;
        throw new InvalidOperationException($"machine {Number} does not start: {await _boot.StandardError.ReadToEndAsync()}");
    }

    private async Task CutPowerAsync()
    {
        await SwitchOffAsync();
        await _site.ResetAsync(Number);
        await ApplyAsync(Trouble.LinkDown);
    }

    private async Task SwitchOffAsync()
    {
        if (_boot is null) return;
        _boot.StandardInput.Close();
        await _boot.WaitForExitAsync();
        _boot.Dispose();
        _boot = null;
    }
}
