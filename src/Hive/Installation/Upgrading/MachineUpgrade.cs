using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform;
using Hive.Terminal;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>The shell of <see cref="MachineSwitch"/>. It runs as root, outside the services that it restarts.</summary>
internal sealed class MachineUpgrade(InstalledFiles files, CancellationToken cancellation) : IDisposable
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    private readonly MemberServices _services = new(cancellation);
    private readonly ProgramSwap _programs = new(files, cancellation);
    private SwitchState _state = new("", NewTicket());
    private MachineOrder? _order;
    private UpgradeLink? _link;
    private ServingTrial? _serving;

    /// <summary>Opened late, because the way back must not depend on the cluster file or a certificate.</summary>
    private UpgradeLink Link => _link ??= new UpgradeLink(_services.Members[0]);

    public static async Task RunAsync(InstalledFiles files, CancellationToken cancellation)
    {
        using var machine = new MachineUpgrade(files, cancellation);
        if (await machine.BeginAsync()) await machine.FollowAsync();
        files.ForgetUpgrade();
    }

    public void Dispose() => _link?.Dispose();

    private static string NewTicket() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>Returns false if there is nothing to do.</summary>
    private async Task<bool> BeginAsync()
    {
        if (_services.Members.Length == 0) return false;
        if (File.Exists(InstalledPaths.UpgradeState))
        {
            SwitchState saved = UpgradeJson.Read<SwitchState>(SystemFile.ReadBytes(InstalledPaths.UpgradeState))
                ?? throw new UpgradeException($"{InstalledPaths.UpgradeState} is damaged; run `hive install` with a good program");
            _state = MachineSwitch.Recover(saved);
            return true;
        }
        _state = _state with { Attempt = (await ReportAsync())?.Attempt ?? "" };
        return _state.Attempt.Length > 0;
    }

    private async Task FollowAsync()
    {
        while (true)
        {
            if (MachineSwitch.NeedsOrder(_state)) _order = await ReportAsync();
            SwitchStep step = MachineSwitch.Next(_state, _order, isAllowed: FindObstacle() is null);
            if (step == SwitchStep.Forget) return;
            SwitchState before = _state;
            // The baseline takes a while, so the queens must give the order once more after it.
            if (step == SwitchStep.Commit && _serving is not { HasFreshBaseline: true }) await AttemptAsync(TakeBaselineAsync);
            else if (step != SwitchStep.Wait) await TakeAsync(step);
            if (_state == before) await Task.Delay(Round, cancellation);
        }
    }

    private async Task TakeBaselineAsync()
    {
        _serving = new ServingTrial(new MachineChecks(Link, _services.Members).ListAsync);
        Output.Lines(await _serving.TakeBaselineAsync(_order!.Ignored ?? [], cancellation));
        files.RemoveTrialPods();
    }

    private async Task TakeAsync(SwitchStep step)
    {
        SwitchState next = MachineSwitch.After(_state, step, await AttemptAsync(() => CarryOutAsync(step)), NewTicket());
        string? unsaved = await AttemptAsync(() => SaveAsync(next));
        _state = unsaved is not null && MachineSwitch.MustBeSaved(next) ? MachineSwitch.After(_state, step, unsaved, NewTicket()) : next;
        Console.WriteLine($"stage: {_state.Stage}");
        if (_state.Stage != SwitchStage.Done) return;
        await AttemptAsync(() => WriteAsync(MachineUpgradeCommand.All));
        await AttemptAsync(() => Task.Run(files.KeepPreviousProgram, cancellation));
    }

    private async Task CarryOutAsync(SwitchStep step)
    {
        switch (step)
        {
            case SwitchStep.Prepare:
                // With a state on the disk, the next boot deletes a half-written program.
                await SaveAsync(_state);
                await _programs.PrepareAsync(Link, _order!.Program!, _order.Level);
                break;
            case SwitchStep.Commit:
                _programs.CheckPrepared(_order!.Program!);
                break;
            case SwitchStep.Try:
                await ReportAsync();
                _programs.InstallNext();
                await WriteAsync(MachineUpgradeCommand.Units);
                var trial = new ProgramTrial(_services, Link, _serving!, ReportAsync, cancellation);
                await trial.RunAsync(_order!.Program!.Digest, _order.Times!);
                break;
            case SwitchStep.Return:
                _programs.InstallPrevious();
                await AttemptAsync(() => WriteAsync(MachineUpgradeCommand.Units));
                await _services.ForceAsync(files.InstalledProgram);
                break;
        }
    }

    private async Task WriteAsync(string texts)
    {
        await _programs.WriteAsync(texts);
        await _services.ReloadAsync();
    }

    private static Task SaveAsync(SwitchState state)
    {
        WholeFiles.CreateFolder(InstalledPaths.UpgradeFolder, PrivateFiles.OwnerFolder);
        WholeFiles.Write(InstalledPaths.UpgradeState, UpgradeJson.Write(state));
        return Task.CompletedTask;
    }

    /// <summary>Logs and returns why the work has failed. Returns null if it has not.</summary>
    private static async Task<string?> AttemptAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception failure) when (failure is UpgradeException or UsageException or IOException or UnauthorizedAccessException)
        {
            Console.WriteLine(failure.Message);
            return failure.Message[..Math.Min(failure.Message.Length, MachineReport.LongestProblem)];
        }
    }

    private async Task<MachineOrder?> ReportAsync()
    {
        MachineOrder? order = await SendReportAsync();
        if (order is not null || _state.Stage == SwitchStage.Switching) return order;
        return await LeaveOutRemovedQueensAsync() ? await SendReportAsync() : null;
    }

    /// <summary>The unit of a removed queen stays enabled. Returns true if the machine now reports as another member.</summary>
    private async Task<bool> LeaveOutRemovedQueensAsync()
    {
        if (_services.Members is not [{ IsQueen: true } first, .., { IsQueen: false } drone]) return false;
        using var link = new UpgradeLink(drone);
        string[]? queens = await link.AskQueensAsync(cancellation);
        if (queens is null || queens.Contains(first.Name)) return false;
        Console.WriteLine($"{first.Name} is no member of the cluster, and is left out");
        _services.LeaveOut(first);
        _link?.Dispose();
        (_link, _serving) = (null, null);
        return true;
    }

    private async Task<MachineOrder?> SendReportAsync()
    {
        UpgradeMember[] members = _services.Members[0].IsQueen ? _services.Members : _services.Members[..1];
        string architecture = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? Executable.Arm64 : Executable.Amd64;
        bool isAtRest = _state.Stage is SwitchStage.Idle or SwitchStage.Done;
        string runs = isAtRest ? await _services.CommonDigestAsync(files.InstalledProgram) : "";
        return await Link.ReportAsync(new MachineReport(_state.Attempt, _state.Ticket, members, architecture, $"{HiveRelease.Current}",
            runs, _state.Stage, _state.Problem ?? FindObstacle()), cancellation);
    }

    private string? FindObstacle()
    {
        const string ByHand = "run the new `./hive install` there";
        if (files.IsPackaged)
        {
            return "has the Debian package; run `apt install ./hive_*.deb` there, and wait until `hive status` shows the new version";
        }
        if (Path.Exists(InstalledPaths.NoUpgrade)) return $"{InstalledPaths.NoUpgrade} forbids it; delete that file, or {ByHand}";
        return _services.Members is [{ IsQueen: false }, _, ..] ? $"has several drones and no queen; {ByHand}" : null;
    }
}
