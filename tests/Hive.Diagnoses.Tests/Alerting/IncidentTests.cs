using Hive.Alerts;
using Xunit;
using static Hive.Diagnoses.Tests.Alerting.Post;

namespace Hive.Diagnoses.Tests.Alerting;

public sealed class IncidentTests
{
    private static readonly Diagnosis Web = Trouble("web");
    private readonly Post _post = new();

    [Fact]
    public void Dead_machine_is_one_message_and_its_return_another()
    {
        _post.Pass(6, Trouble("q", "queen-down", "Queen", ""));
        _post.Pass(600, Trouble("q", "queen-down", "Queen", ""), LostNode("n", Web), Web);
        _post.Pass(6, LostNode("n", Web), Web);
        _post.Pass(10, Web);
        _post.Pass(600);

        Assert.Equal(["+queen/q +node/n", "-queen/q -node/n"], _post.Story);
    }

    [Fact]
    public void Dead_node_hides_neither_a_second_one_nor_a_later_trouble()
    {
        _post.Pass(600, LostNode("n", Web));
        _post.Pass(600, LostNode("n", Web), LostNode("m", Web));
        _post.Pass(60, LostNode("n", Web), LostNode("m", Web), Web);

        Assert.Equal(["+node/n", "+node/m", "+deployment/web"], _post.Story);
    }

    [Theory]
    [InlineData("node-flapping")]
    [InlineData("node-pressure")]
    public void Node_that_dies_during_another_trouble_gets_one_further_message(string rule)
    {
        Diagnosis earlier = Trouble("n", rule, "Node", "");
        _post.Pass(600, earlier);
        _post.Pass(60, LostNode("n", Web), Web);
        _post.ChangeLeader();
        _post.Pass(60, earlier);
        _post.Pass(60, LostNode("n", Web), Web);

        Assert.Equal(["+node/n", "-node/n +node/n"], _post.Story);
        Assert.Equal("node-not-ready", _post.Accepted[^1].Notices[^1].Incident.Rule);
        Assert.DoesNotContain("Resolved", new MessageForms(_post.Accepted[^1], "hive").Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Outage_that_has_replaced_another_trouble_ends_as_soon_as_any_other()
    {
        _post.Pass(600, Trouble("n", "node-pressure", "Node", ""));
        _post.Pass(60, LostNode("n"));

        _post.Pass(40);

        Assert.Equal(["+node/n", "-node/n +node/n", "-node/n"], _post.Story);
    }

    [Fact]
    public void Silenced_outage_replaces_another_trouble_only_after_the_silence()
    {
        _post.Pass(60, Trouble("n", "node-pressure", "Node", ""));
        _post.Silences.Add(new("s", _post.Now.Wall.AddMinutes(10), Subject: "node/n"));
        _post.Pass(590, LostNode("n"));
        Assert.Equal(["+node/n"], _post.Story);

        _post.Pass(20, LostNode("n"));
        Assert.Equal(["+node/n", "-node/n +node/n"], _post.Story);
    }

    [Fact]
    public void Short_losses_of_a_flapping_node_send_no_further_message()
    {
        for (int turn = 0; turn < 10; turn++)
        {
            _post.Pass(40, Trouble("n", "node-flapping", "Node", ""));
            _post.Pass(10, LostNode("n"));
        }

        Assert.Equal(["+node/n"], _post.Story);
    }

    [Fact]
    public void Cause_that_spreads_to_a_second_workload_stays_one_incident()
    {
        _post.Pass(60, Web);
        _post.Pass(60, Trouble("key", kind: "Secret") with { Affected = [Web.Subject, Trouble("api").Subject] });
        _post.Pass(60, Trouble("api"));

        Assert.Equal(["+deployment/web"], _post.Story);
    }

    [Fact]
    public void Effects_of_one_change_are_one_incident()
    {
        _post.Pass(60, Trouble("front", "route-fails", "Ingress") with { Undo = new(Web.Subject, 7) });
        _post.Pass(60, Web with { Undo = new(Web.Subject, 7) });

        Assert.Equal(["+ingress/front"], _post.Story);
    }

    [Fact]
    public void Trouble_that_flaps_for_hours_stays_open_after_its_first_relapse()
    {
        for (int turn = 0; turn < 100; turn++)
        {
            _post.Pass(40, Web);
            _post.Pass(60);
        }

        Assert.Equal(["+deployment/web", "-deployment/web", "+deployment/web"], _post.Story);
    }

    [Fact]
    public void Pause_of_the_leader_proves_no_lasting_trouble()
    {
        _post.Pass(2, Web);
        _post.Seconds += 3600;
        _post.Pass(2, Web);

        Assert.Equal((0, 0), (_post.Accepted.Count, _post.Writes));
    }

    [Fact]
    public void Failing_receiver_is_noted_called_ever_less_often_and_given_up()
    {
        _post.Down.Add("a");
        _post.Pass(3600, Web);
        Assert.Equal(new FailingReceiver("a", "it answers 500"), Assert.Single(_post.Stored.Failing));
        Assert.InRange(_post.Refused, 10, 13);

        _post.Pass(60);
        _post.Seconds += 86400;
        _post.Down.Clear();
        _post.Pass(60, Trouble("api"));
        Assert.Equal(["+deployment/api"], _post.Story);
        Assert.Empty(_post.Stored.Failing);
    }

    [Fact]
    public void Resumed_receiver_gets_the_waiting_alert_at_once()
    {
        _post.Down.Add("a");
        _post.Pass(3600, Web);
        _post.Down.Clear();

        _post.Resume("a");
        _post.Pass(Post.Step, Web);

        Assert.Equal(["+deployment/web"], _post.Story);
        Assert.Empty(_post.Stored.Failing);
    }

    [Fact]
    public void Many_troubles_of_one_namespace_leave_room_for_another()
    {
        _post.Pass(60, [.. Enumerable.Range(0, 150).Select(at => Trouble($"{at}")), Trouble("db", space: "bank")]);

        Assert.EndsWith("+deployment/19 +deployment/db", Assert.Single(_post.Story), StringComparison.Ordinal);
    }

    [Fact]
    public void Warning_in_a_namespace_goes_only_to_a_receiver_that_asks_for_it()
    {
        _post.Receivers.Add(_post.Receivers[0].Named("all") with { Warnings = true });
        _post.Pass(600, Web with { Severity = Severity.Warning });

        Assert.Equal("all", Assert.Single(_post.Accepted).To.Name);
    }

    [Theory]
    [InlineData(Receiver.Heartbeat, 0)]
    [InlineData(Receiver.Alertmanager, 2)]
    public void Repetition_comes_each_minute_and_writes_nothing(string kind, int writes)
    {
        _post.Receivers[0] = _post.Receivers[0] with { Kind = kind };
        _post.Pass(600, Web);

        Assert.Equal((10, writes), (_post.Accepted.Count, _post.Writes));
    }

    [Fact]
    public void Trouble_that_a_wider_one_swallows_is_not_over()
    {
        _post.Pass(60, Web);
        _post.Pass(120, LostNode("a", Web));

        Assert.Equal(["+deployment/web", "+node/a"], _post.Story);
    }

    [Fact]
    public void Starting_workload_holds_back_only_the_recovery_of_its_namespace()
    {
        Diagnosis lasting = Trouble("old", space: "attic");
        _post.Pass(60, Web, Trouble("db", space: "bank"), lasting);
        _post.Pass(120, ReportOf([lasting]) with { Undecided = ["shop"] });

        Assert.Equal("-deployment/db", Assert.Single(_post.Story[1..]));
    }

    [Fact]
    public void Failed_Jobs_leave_room_for_an_outage()
    {
        Diagnosis[] jobs = [.. Enumerable.Range(0, 30).Select(at => Trouble($"{at}", "job-failed", "Job"))];
        _post.Pass(60, jobs);
        _post.Pass(60, [.. jobs, Web]);

        Assert.Equal("+deployment/web", _post.Story[^1]);
    }

    [Fact]
    public void Short_message_names_each_of_many_troubles()
    {
        _post.Receivers[0] = _post.Receivers[0] with { Kind = Receiver.Slack };
        _post.Pass(60, [.. Enumerable.Range(0, 40).Select(at => Trouble("web", space: $"s{at}"))]);

        Assert.Matches("40 alerts.*web in s39", new MessageForms(_post.Accepted[0], "home").ToHttp().Body);
    }

    [Fact]
    public void Probe_of_a_failed_Job_stays_in_the_cluster()
    {
        const string Spec = "restartPolicy: Never, containers: [{name: main, image: a, livenessProbe: {exec: {command: [sesame]}}}]";
        var world = new World();
        world.Put("{kind: Job, metadata: {name: j}, status: {failed: 1, conditions: [{type: Failed, status: 'True'}]}}");
        world.Put($"{{kind: Pod, metadata: {{name: p, {World.Owner("Job", "j")}}}, spec: {{nodeName: n1, {Spec}}}, "
            + "status: {phase: Failed, "
            + $"containerStatuses: [{{name: main, state: {{terminated: {{exitCode: 137, startedAt: {world.Stamp}}}}}}}]}}}}");
        world.Warn("p", "Unhealthy", "Liveness probe failed: sesame");
        world.Warn("p", "Killing", "Container main failed liveness probe");

        var alert = Alert.Of(world.Later());

        Assert.Equal(("job-failed", "its liveness probe fails"), (alert.Rule, alert.Cause));
    }

    [Theory]
    [InlineData("deployment/other", 1)]
    [InlineData("deployment/api", 0)]
    public void Silenced_trouble_is_sent_when_it_reaches_a_workload_without_a_silence(string alsoSilenced, int messages)
    {
        _post.Silences.Add(new Silence("1", DateTimeOffset.MaxValue, Subject: "deployment/web"));
        _post.Silences.Add(new Silence("2", DateTimeOffset.MaxValue, Subject: alsoSilenced));
        _post.Pass(60, Web);
        Assert.Empty(_post.Story);

        _post.Pass(60, Trouble("token", kind: "Secret") with { Affected = [Web.Subject, Trouble("api").Subject] });

        Assert.Equal(messages, _post.Story.Length);
    }

    [Fact]
    public void Trouble_is_sent_when_it_leaves_the_silenced_rule()
    {
        _post.Silences.Add(new Silence("1", DateTimeOffset.MaxValue, Rule: Web.Rule));
        _post.Pass(60, Web);
        Assert.Empty(_post.Story);

        _post.Pass(60, Trouble("web", "image"));

        Assert.Equal(["+deployment/web"], _post.Story);
    }
}
