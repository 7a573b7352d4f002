using Hive.Upgrades;
using Xunit;

namespace Hive.Api.Tests.Upgrades;

/// <summary>A machine that carries out <see cref="MachineSwitch"/>. It pauses after each effect, where its power may be cut.</summary>
internal sealed class ModelMachine(UpgradeModel cluster, UpgradeMember[] members)
{
    private IEnumerator<string>? _process;
    private SwitchState? _saved;
    private string? _next, _previous;

    public UpgradeMember[] Members => members;
    public string Installed { get; private set; } = UpgradeModel.Old;

    /// <summary>Empty during a restart.</summary>
    public string Running { get; private set; } = UpgradeModel.Old;

    public bool IsOff { get; private set; }
    public bool IsFull { get; set; }

    /// <summary>The new program does not work here.</summary>
    public bool Breaks { get; set; }

    public bool IsOnTrial => Installed == UpgradeModel.New && _saved?.Stage is SwitchStage.Switching or SwitchStage.Returning;
    public bool IsHealthy => !IsOff && (Running == UpgradeModel.Old || (Running == UpgradeModel.New && !Breaks));
    public bool IsClean => _saved is null && _next is null && _previous is null;

    public void CutPower() => (IsOff, _process, Running) = (true, null, Installed);

    public void Boot() => IsOff = false;

    public void Step()
    {
        if (IsOff) return;
        _process ??= Run().GetEnumerator();
        if (!_process.MoveNext()) _process = null;
    }

    private IEnumerable<string> Run()
    {
        SwitchState state = _saved is null ? new("", cluster.NewId()) : MachineSwitch.Recover(_saved);
        if (_saved is null) state = state with { Attempt = Report(state)?.Attempt ?? "" };
        while (state.Attempt.Length > 0)
        {
            SwitchStep step = MachineSwitch.Next(state, MachineSwitch.NeedsOrder(state) ? Report(state) : null, isAllowed: true);
            if (step == SwitchStep.Commit) cluster.CheckSwitch(this);
            yield return "reported";
            if (step == SwitchStep.Forget) break;
            if (step == SwitchStep.Wait) continue;
            string? problem = step == SwitchStep.Prepare && IsFull ? "full" : null;
            foreach (string effect in problem is null ? CarryOut(step, state) : []) yield return effect;
            if (step == SwitchStep.Try && !IsHealthy) problem = "broken";
            SwitchState next = MachineSwitch.After(state, step, problem, cluster.NewId());
            if (!IsFull) _saved = next;
            state = IsFull && MachineSwitch.MustBeSaved(next) ? MachineSwitch.After(state, step, "full", cluster.NewId()) : next;
            yield return "saved";
        }
        (_next, _previous) = (null, null);
        yield return "deleted the programs";
        _saved = null;
    }

    private IEnumerable<string> CarryOut(SwitchStep step, SwitchState state)
    {
        if (step == SwitchStep.Prepare)
        {
            (_saved, _next) = (state, "a part");
            yield return "began to fetch";
            _next = UpgradeModel.New;
            yield return "fetched";
            _previous = Installed;
        }
        else if (step == SwitchStep.Try)
        {
            Report(state);
            Assert.Equal((UpgradeModel.New, Installed), (_next, _previous));
            (Installed, _next) = (_next!, null);
        }
        else if (step == SwitchStep.Return)
        {
            (Installed, _previous) = (_previous ?? Installed, null);
        }
        yield return "changed the files";
        if (Running == Installed) yield break;
        Running = "";
        yield return "stopped";
        Running = Installed;
        yield return "started";
    }

    private MachineOrder? Report(SwitchState state) => cluster.Hear(new MachineReport(
        state.Attempt, state.Ticket, members, Executable.Amd64, "", Running == Installed ? Running : "", state.Stage, state.Problem));
}
