using Hive.Objects;
using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>Failures whose cause lies beside the workload: in a policy, a ConfigMap or the nodes.</summary>
public sealed class SurroundingsTests
{
    private const string Closed = "{kind: NetworkPolicy, metadata: {name: closed}, spec: {podSelector: {matchLabels: {app: db}}}}";
    private readonly World _world = new();

    private static string Front(string level, string address = "{name: DB_URL, value: 'http://db.shop/x'}") =>
        $"containers: [{{name: main, image: 'web:1', readinessProbe: {{exec: {{command: [check]}}}}, "
        + $"env: [{address}, {{name: LEVEL, value: {level}}}]}}]";

    /// <summary>An innocent change is rolled out and works for a minute. Then the pod becomes unready.</summary>
    private Diagnosis FailAfterInnocentChange(Action meanwhile)
    {
        StartDatabase();
        _world.Deploy("front", "a", Front("info"));
        _world.Pass(3600);
        _world.Deploy("front", "b", Front("warn"));
        string started = _world.Stamp;
        _world.PodOf("front", "b", Front("warn"), _world.Running(isReady: true));
        _world.Pass(60);
        meanwhile();
        _world.Pass(8);
        _world.PodOf("front", "b", Front("warn"),
            _world.Running(isReady: false).Replace($"startedAt: {_world.Stamp}", $"startedAt: {started}", StringComparison.Ordinal));
        _world.Warn("front-b-0", "Unhealthy", "Readiness probe failed: timed out");
        _world.Pass(60);
        return Assert.Single(_world.Why().Diagnoses);
    }

    private void StartDatabase()
    {
        _world.PodOf("db", "a");
        _world.Service("db", "db");
    }

    [Fact]
    public void Change_with_which_the_pod_has_been_ready_is_not_blamed() => Assert.Null(FailAfterInnocentChange(() => { }).Since);

    [Fact]
    public void New_policy_that_stops_a_named_Service_is_blamed()
    {
        Diagnosis found = FailAfterInnocentChange(() => _world.Put(Closed));
        Assert.Equal(("ada created networkpolicy/closed", null), (found.Since?.Text, found.Undo));
        Assert.Contains("it names service/db in shop, but NetworkPolicy closed does not admit", string.Join('\n', found.Evidence),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{name: DB_URL, value: 'postgres://user:secret@db:80/orders'}", Closed, "would not reach service/db in shop")]
    [InlineData("{name: DB_HOST, value: db}", Closed, "would not reach service/db in shop")]
    [InlineData("{name: DB_URL, valueFrom: {secretKeyRef: {name: login, key: url}}}", Closed, "would not reach service/db in shop")]
    [InlineData("{name: ROLE, value: db}", Closed, null)]
    [InlineData("{name: URL, value: 'https://db.shop.example.com'}", Closed, null)]
    [InlineData("{name: A, value: b}", "{kind: NetworkPolicy, metadata: {name: mute}, spec: {podSelector: {}, policyTypes: [Egress]}}",
        "would resolve no names")]
    public void Plan_of_a_policy_names_the_calls_that_it_would_stop(string variable, string policy, string? summary)
    {
        var before = new World();
        StartDatabase();
        _world.Put($"{{kind: Secret, metadata: {{name: login}}, data: {{url: {Convert.ToBase64String("postgres://ann:x@db:80"u8)}}}}}");
        _world.Deploy("front", "a", Front("info", variable));
        _world.PodOf("front", "a", Front("info", variable));
        _world.Put(policy);

        var caused = Diagnoser.Caused(new(before, before.Now) { IsPlan = true }, new(_world, _world.Now) { IsPlan = true });

        Assert.Equal(summary, caused.SingleOrDefault(found => found.Subject.Name == "front")?.Summary);
        _world.Pass(60);
        Assert.DoesNotContain(_world.Why().Diagnoses, found => found.Subject.Name == "front");
    }

    [Fact]
    public void ConfigMap_of_a_CronJob_is_blamed_until_it_changes_again()
    {
        const string Template = "template: {spec: {containers: [{name: main, envFrom: [{configMapRef: {name: report}}]}]}}";
        void Format(string format) => _world.Put($"{{kind: ConfigMap, metadata: {{name: report}}, data: {{FORMAT: {format}}}}}");
        void Run(string name, string status)
        {
            _world.Pass(30);
            _world.Put($"{{kind: Job, metadata: {{name: {name}, {World.Owner("CronJob", "nightly")}}}, spec: {{{Template}}}, "
                + $"status: {{{status}}}}}");
            _world.Pass(30);
        }

        Format("csv");
        _world.Put("{kind: CronJob, metadata: {name: nightly}}");
        Run("first", "succeeded: 1, conditions: [{type: Complete, status: 'True'}]");
        Format("cvs");
        long change = _world.Revision;
        Run("second", "conditions: [{type: Failed, status: 'True', message: too often}]");
        Assert.Equal($"hive rollback -n shop configmap/report --to {change - 1}", _world.Later().Undo?.Command);
        Format("csv");
        Assert.Null(_world.Later().Undo);
    }

    [Fact]
    public void DaemonSet_without_nodes_is_a_trouble_only_after_a_change()
    {
        void Select(string system) =>
            _world.Put($"{{kind: DaemonSet, metadata: {{name: agent}}, spec: {{template: {{spec: {{nodeSelector: {{os: {system}}}}}}}}}}}");

        Select("linux");
        Assert.Equal(Health.Healthy, _world.Why().Verdict);
        Select("Linux");
        Diagnosis found = _world.Later();
        Assert.Equal(("no-node", "ada changed its nodeSelector.os from linux to Linux"), (found.Rule, found.Since?.Text));
    }

    [Fact]
    public void Connection_from_a_pod_on_a_lost_node_is_not_called_healthy()
    {
        StartDatabase();
        var caller = (Pod)_world.PodOf("front", "a");
        _world.Put("{kind: Node, metadata: {name: n1}, status: {conditions: [{type: Ready, status: Unknown}]}}");
        Report report = new Connection(caller, "shop", "db", "", System.Net.IPAddress.None).Examine(new(_world, _world.Now), _world);
        Assert.Equal(Health.Unknown, report.Verdict);
        Assert.Contains("node n1 does not answer", report.Note, StringComparison.Ordinal);
    }
}
