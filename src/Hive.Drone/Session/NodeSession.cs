using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Drone.Session;

/// <summary>Decides whether this machine may act as its node. Pure: it has no clock, disk or socket.</summary>
internal sealed class NodeSession(MachineIdentity machine, NameRecord stored)
{
    public static readonly TimeSpan TickLength = TimeSpan.FromMilliseconds(250);

    /// <summary>The machine acts after this many ticks without an answer. Ticks stand still while it is paused.</summary>
    private const int PatientTicks = 20;

    /// <summary>A call that has failed at every queen counts as this many ticks.</summary>
    private const int FailureTicks = 5;

    private static readonly TimeSpan AbsenceLength = TimeSpan.FromSeconds(NodeAbsence.Seconds * (1 - DroneLimits.ClockDrift));

    private NameStanding _standing = stored.RefusedFor is null ? NameStanding.Asking : NameStanding.Refused;
    private SessionInput.LeaseSeen _lease = new(IsGranted: false, IsRenewed: false, Deadline: null, HostTime.Zero);
    private string? _nodeUid;
    private int _silentTicks;
    private long _grants;

    /// <summary>The last request for a session was granted, and no queen has told of a removal since.</summary>
    private bool _isAdmitted;

    /// <summary>This process has written the node's status at least once.</summary>
    private bool _hasPosted;

    /// <summary>The Node still has the absence that the previous process announced.</summary>
    private bool _showsAbsence;

    /// <summary>The machine shuts down, so its pods stop too.</summary>
    private bool _isShuttingDown;

    /// <summary>The drone's loop has ended, and renews no session.</summary>
    private bool _isStopped;

    /// <summary>The queens have confirmed the absence that this process announced at its end.</summary>
    private bool _isAbsent;
    private HostTime? _absenceDeadline;

    /// <summary>Must be stored before <see cref="View"/> is published.</summary>
    public NameRecord Record { get; private set; } = stored;

    public SessionView View => new()
    {
        State = State,
        Standing = Standing,
        NodeUid = _nodeUid,
        IsGranted = _lease.IsGranted,
        Grants = _grants,
        HasSession = HasSession,
        IsEstablished = HasSession && _hasPosted && !_showsAbsence && !Record.IsRemoved,
        MayBeCopy = WasRefused || IsOnOtherHardware == true,
        ShowsAbsence = _showsAbsence,
        // Fenced pods may outlive the session only while the queens see the announcement.
        WithdrawsAbsence = _showsAbsence && _lease.IsRenewed,
        AnnouncesAbsence = _hasPosted && Standing == NameStanding.Acting && !_isShuttingDown,
        AbsenceDeadline = _absenceDeadline,
    };

    private NameStanding Standing => Record.IsRemoved ? NameStanding.Refused : _standing;

    private bool HasSession => _lease.IsGranted && _lease.Deadline > _lease.Now && !_isStopped;

    /// <summary>Volumes belong to the name, so a refusal outlasts its Node.</summary>
    private bool WasRefused => Record.RefusedFor is not null;

    private bool? IsOnOtherHardware =>
        machine.Hardware is null || Record.Hardware is null ? null : machine.Hardware != Record.Hardware;

    private SessionState State
    {
        get
        {
            if (_isShuttingDown) return SessionState.ShuttingDown;
            if (_isAbsent) return SessionState.Absent;
            if (Record.IsRemoved) return SessionState.Removed;
            if (_standing == NameStanding.Refused) return SessionState.Refused;
            if (_nodeUid is null) return SessionState.Unregistered;
            if (_standing == NameStanding.Asking) return SessionState.Asking;
            return HasSession ? SessionState.Active : SessionState.Lapsed;
        }
    }

    /// <summary>Returns the request for a session. Null if the drone has one, or does not know its Node.</summary>
    public SessionRequest? NextRequest()
    {
        bool isLeaseVoid = Record.IsRemoved && !_isAdmitted;
        if ((_lease.IsGranted && !isLeaseVoid) || _nodeUid is null) return null;
        return new SessionRequest(_nodeUid, machine.BootId)
        {
            Address = machine.Address,
            Hardware = machine.Hardware,
            IsOnOtherHardware = IsOnOtherHardware,
            WasRefused = WasRefused,
        };
    }

    public void Step(SessionInput input)
    {
        switch (input)
        {
            case SessionInput.NodeFound found: (_nodeUid, _silentTicks) = (found.Uid, 0); break;
            case SessionInput.NodeFailed: _silentTicks += FailureTicks; break;
            case SessionInput.StatusPosted posted: (_hasPosted, _showsAbsence) = (true, posted.ShowsAbsence); break;
            case SessionInput.Answered answered: TakeAnswer(answered); break;
            case SessionInput.Tick: TakeTick(); break;
            case SessionInput.LeaseSeen lease: TakeLease(lease); break;
            case SessionInput.Removed: (Record, _isAdmitted) = (Record with { IsRemoved = true }, false); break;
            case SessionInput.AbsenceWithdrawn: _showsAbsence = false; break;
            case SessionInput.ShutdownBegan: _isShuttingDown = true; break;
            case SessionInput.Stopped: _isStopped = true; break;
            case SessionInput.AbsenceConfirmed confirmed: TakeAbsence(confirmed); break;
        }
        Invariant.Check(WasRefused == (_standing == NameStanding.Refused));
    }

    private void TakeAnswer(SessionInput.Answered answer)
    {
        if (answer.Fate == LinkFate.Ok) Record = Record with { RefusedFor = null, Hardware = machine.Hardware };
        if (answer.Fate == LinkFate.Ok) _grants++;
        if (answer.Fate == LinkFate.Disputed) Record = Record with { RefusedFor = answer.NodeUid };
        _isAdmitted = answer.Fate == LinkFate.Ok;
        _standing = WasRefused ? NameStanding.Refused : StandingAfter(answer.Fate);
        // LinkFate.Refused is an error of the request. Only Disputed refuses the name.
        bool isUndecided = answer.Fate is LinkFate.Unreachable or LinkFate.Refused;
        _silentTicks = isUndecided ? _silentTicks + FailureTicks : 0;
    }

    private NameStanding StandingAfter(LinkFate fate) => fate switch
    {
        // The queens may have given pods of the journal to other nodes, so the machine waits for their list.
        LinkFate.Ok when _lease.LacksList && _standing != NameStanding.Acting => NameStanding.Asking,
        LinkFate.Ok or LinkFate.EarlierBoot => NameStanding.Acting,
        LinkFate.Conflict => NameStanding.Asking,
        _ => _standing,
    };

    private void TakeLease(SessionInput.LeaseSeen lease)
    {
        _lease = lease;
        if (!_isAdmitted) return;
        if (!lease.LacksList) _standing = NameStanding.Acting;
        if (lease.ArePodsConfirmed) Record = Record with { IsRemoved = false };
    }

    private void TakeTick()
    {
        _silentTicks++;
        if (_standing != NameStanding.Asking) return;
        // The pods must also run while no queen answers.
        if (_silentTicks >= PatientTicks) _standing = NameStanding.Acting;
    }

    private void TakeAbsence(SessionInput.AbsenceConfirmed confirmed)
    {
        Invariant.Check(_isStopped && !_isShuttingDown);
        _isAbsent = true;
        // A withdrawal of the last absence may still arrive, and would remove this one.
        if (_showsAbsence) return;
        // If the session has ended before the confirmation, the queens may not wait.
        bool wasAlive = _lease.IsRenewed && _lease.Deadline > confirmed.Now;
        if (wasAlive) _absenceDeadline = confirmed.SentAt + AbsenceLength;
    }
}
