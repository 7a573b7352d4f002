using System.Diagnostics;
using Hive.Context;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>Restarts the services with a new program, and decides whether it is healthy.</summary>
/// <param name="report">Asks the queens how they see this machine.</param>
internal sealed class ProgramTrial(
    MemberServices services, UpgradeLink link, ServingTrial serving, Func<Task<MachineOrder?>> report, CancellationToken cancellation)
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<UpgradeMember, int> _processes = [];

    /// <exception cref="UpgradeException">It is not.</exception>
    public async Task RunAsync(string digest, TrialTimes times)
    {
        var total = Stopwatch.StartNew();
        var judge = new TrialJudge(times);
        serving.BeginPass();
        foreach (UpgradeMember member in services.Members)
        {
            await services.RestartAsync(member, times.Timeout);
            _processes[member] = await services.ProcessOfAsync(member);
            if (!await services.RunsAsync(member, digest)) throw new UpgradeException($"{member.Name} does not run the new program");
        }
        while (true)
        {
            string? ofMembers = await FindProblemAsync();
            string? problem = ofMembers ?? await serving.FindLossAsync(cancellation);
            await CheckProcessesAsync();
            switch (judge.Look(total.Elapsed, isHealthy: problem is null))
            {
                case TrialVerdict.Passed:
                    return;
                case TrialVerdict.Failed:
                    string? cause = ofMembers is null ? null : await serving.FindBrokenRuntimeAsync(cancellation);
                    if (cause is not null) problem += $" ({cause})";
                    throw new UpgradeException($"it was not healthy after {times.Timeout.TotalSeconds:0} s: {problem}");
                case TrialVerdict.CheckAgain:
                    serving.BeginPass();
                    break;
            }
            await Task.Delay(Round, cancellation);
        }
    }

    private async Task<string?> FindProblemAsync()
    {
        foreach (UpgradeMember member in services.Members)
        {
            if (await link.ProblemOfAsync(member, cancellation) is { } problem) return problem;
        }
        return await report() is { } answer ? answer.Problem : "no queen answers";
    }

    /// <summary>systemd restarts a service that has crashed, and it may look healthy again.</summary>
    private async Task CheckProcessesAsync()
    {
        foreach ((UpgradeMember member, int process) in _processes)
        {
            if (await services.ProcessOfAsync(member) != process) throw new UpgradeException($"{member.Name} ended during its trial");
        }
    }
}
