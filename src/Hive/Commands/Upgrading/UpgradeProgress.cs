using System.Diagnostics;
using Hive.Context;
using Hive.Upgrades;

namespace Hive.Commands.Upgrading;

/// <summary>Asks the queens for the next step of an upgrade again and again, and prints what happens.</summary>
internal sealed class UpgradeProgress(UpgradeClient queens, ServingWorkloads workloads, CancellationToken cancellation)
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(400), SurveyTime = TimeSpan.FromSeconds(45);

    private readonly HashSet<(string Ticket, SwitchStage Stage)> _seen = [];
    private readonly Stopwatch _sinceProgress = new();

    /// <summary>Waits a while until all members are healthy and their machines have reported.</summary>
    public async Task<UpgradeView> SurveyAsync(UpgradeRecord planned)
    {
        Console.WriteLine("asking the machines");
        var waited = Stopwatch.StartNew();
        while (true)
        {
            UpgradeView view = await queens.StepAsync(planned, "advance");
            UpgradeRecord record = view.Record!;
            bool IsKnown(MemberHealth one) => record.Skips(one.Member) || (one.Problem is null && record.MachineOf(one.Member) is not null);
            if (view.Members.All(IsKnown) || waited.Elapsed > SurveyTime) return view;
            await Task.Delay(Round, cancellation);
        }
    }

    public async Task<int> FollowAsync(UpgradeRecord record)
    {
        await workloads.RememberAsync();
        _sinceProgress.Start();
        string? told = null;
        while (true)
        {
            UpgradeView? view = await queens.AdvanceAsync(record);
            record = view?.Record ?? record;
            NoteStages(record);
            if (record is { Phase: UpgradePhase.Ended, Problem: null }) await workloads.WarnOfLostAsync();
            if (record.Phase is UpgradePhase.Stopped or UpgradePhase.Ended) return Conclude(record);
            string waiting = TerminalText.Line(view?.Waiting ?? "no queen answers");
            if (waiting != told) Console.WriteLine(waiting);
            told = waiting;
            if (_sinceProgress.Elapsed > record.Wish.Times.Patience())
            {
                await queens.StepAsync(record, "stop", $"no progress for {_sinceProgress.Elapsed.TotalMinutes:0} minutes: {waiting}");
            }
            await Task.Delay(Round, cancellation);
        }
    }

    private void NoteStages(UpgradeRecord record)
    {
        foreach (MachineReport machine in record.Machines.Select(one => one.Report))
        {
            if (!_seen.Add((machine.Ticket, machine.Stage))) continue;
            _sinceProgress.Restart();
            if (machine.Stage != SwitchStage.Done) continue;
            int upgraded = record.Machines.Count(one => record.IsUpgraded(one.Report));
            Console.WriteLine($"{machine}: is healthy with the new program ({upgraded} of {record.Machines.Count})");
        }
    }

    private static int Conclude(UpgradeRecord record)
    {
        if (record.Problem is { } problem)
        {
            throw new UpgradeException($"the upgrade has stopped: {TerminalText.Line(problem)}. A machine's log is in "
                + "`journalctl -u 'hive-*'`. Run this command again, with the same or another file, or `hive upgrade --abandon`");
        }
        Console.WriteLine(record.Wish.Skipped.Count == 0
            ? "All machines run the new program and are healthy."
            : $"The upgrade has ended, without {string.Join(", ", record.Wish.Skipped)}.");
        return 0;
    }
}
