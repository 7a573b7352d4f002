using Hive.Drone.Contracts;
using Hive.Drone.Session;
using Hive.Drone.Shell;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class NodeSessionTests
{
    private static readonly MachineIdentity Machine = new("boot/folder", "10.0.0.1", "hardware");
    private static readonly HostTime Now = new(TimeSpan.TicksPerMinute);
    private static readonly SessionInput.LeaseSeen Renewed = new(IsGranted: true, IsRenewed: true, Now + TimeSpan.FromSeconds(4), Now);

    [Fact]
    public void Machine_acts_after_five_seconds_without_an_answer()
    {
        NodeSession session = Asking();
        Pass(session, TimeSpan.FromSeconds(5) - NodeSession.TickLength);
        Assert.Equal(SessionState.Asking, session.View.State);

        Pass(session, NodeSession.TickLength);

        Assert.True(session.View is { State: SessionState.Lapsed, Standing: NameStanding.Acting });
    }

    [Fact]
    public void Refused_machine_stays_idle_after_a_restart_without_queens()
    {
        NodeSession first = Asking();
        first.Step(new SessionInput.Answered("uid", LinkFate.Disputed));
        var second = new NodeSession(Machine, first.Record);

        Pass(second, TimeSpan.FromMinutes(1));

        Assert.True(second.View is { Standing: NameStanding.Refused, MayBeCopy: true, AnnouncesAbsence: false });
    }

    [Fact]
    public void Session_lapses_at_its_deadline()
    {
        NodeSession session = Granted(showsAbsence: false);
        session.Step(Renewed);
        Assert.True(session.View is { State: SessionState.Active, IsEstablished: true });

        session.Step(Renewed with { Now = Renewed.Deadline!.Value });

        Assert.True(session.View is { State: SessionState.Lapsed, HasSession: false, IsGranted: true });
    }

    [Fact]
    public void Absence_is_withdrawn_only_after_a_renewal_has_shortened_the_deadline()
    {
        NodeSession session = Granted(showsAbsence: true);
        session.Step(Renewed with { IsRenewed = false });
        Assert.False(session.View.WithdrawsAbsence);

        session.Step(Renewed);

        Assert.True(session.View.WithdrawsAbsence);
    }

    [Theory]
    [InlineData(false, 1, true)]
    [InlineData(false, 4, false)]
    [InlineData(true, 1, false)]
    public void Absence_extends_the_deadline_only_if_the_queens_certainly_wait(bool showsAbsence, int answerSeconds, bool isExtended)
    {
        NodeSession session = Granted(showsAbsence);
        session.Step(Renewed);
        session.Step(new SessionInput.Stopped());

        session.Step(new SessionInput.AbsenceConfirmed(Now, Now + TimeSpan.FromSeconds(answerSeconds)));

        Assert.Equal(isExtended, session.View.AbsenceDeadline is not null);
    }

    private static NodeSession Asking()
    {
        var session = new NodeSession(Machine, default);
        session.Step(new SessionInput.NodeFound("uid"));
        return session;
    }

    private static NodeSession Granted(bool showsAbsence)
    {
        NodeSession session = Asking();
        session.Step(new SessionInput.Answered("uid", LinkFate.Ok));
        session.Step(new SessionInput.StatusPosted(showsAbsence));
        return session;
    }

    private static void Pass(NodeSession session, TimeSpan time)
    {
        for (int tick = 0; tick < time / NodeSession.TickLength; tick++) session.Step(new SessionInput.Tick());
    }
}
