using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Timeline;
using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>Mistakes of a first day, whose cause is not the last change.</summary>
public sealed class FirstDeploymentTests
{
    private readonly World _world = new();

    [Theory]
    [InlineData("volume-released", "data", "hive patch pv/disk")]
    [InlineData("volume-unsuited", "another", "add a volume")]
    public void Released_volume_is_offered_only_to_a_claim_of_its_name(string rule, string formerClaim, string remedy)
    {
        const string Claim = "{kind: PersistentVolumeClaim, metadata: {name: data}, spec: {storageClassName: manual}}";
        _world.Delete(_world.Put(Claim));
        _world.Put("{kind: PersistentVolume, metadata: {name: disk}, status: {phase: Released}, "
            + $"spec: {{storageClassName: manual, claimRef: {{namespace: shop, name: {formerClaim}, uid: former}}}}}}");
        _world.Put(Claim);

        Diagnosis told = _world.Later();

        Assert.Equal(rule, told.Rule);
        Assert.Contains(remedy, told.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cannot lock /data/db", true)]
    [InlineData("syntax error", false)]
    public void Crash_beside_the_old_pod_is_laid_to_the_volume_only_if_the_log_tells_of_a_lock(string line, bool isHeld)
    {
        const string Old = "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}], "
            + "containers: [{name: main, image: 'db:1', volumeMounts: [{name: v}]}]";
        _world.Deploy("db", "a", Old);
        _world.PodOf("db", "a", Old);

        Diagnosis told = Crash("db", Old.Replace("db:1", "db:2", StringComparison.Ordinal), line);

        Assert.Equal(isHeld, told.Remedy.Contains("Recreate", StringComparison.Ordinal));
        Assert.Equal(isHeld, told.Undo is null);
    }

    [Theory]
    [InlineData("invalid literal for int(): tcp://10.43.0.9:80", true)]
    [InlineData("cannot connect to tcp://10.43.0.9:80", false)]
    public void Variable_of_a_service_is_named_if_the_program_rejects_it(string line, bool isNamed)
    {
        _world.Put("{kind: Service, metadata: {name: notes}, spec: {clusterIP: 10.43.0.9, ports: [{port: 80}]}}");

        Assert.Equal(isNamed, Crash("notes", World.Web, line).Cause.Contains("NOTES_PORT", StringComparison.Ordinal));
    }

    [Fact]
    public void Memory_limit_in_thousandths_gets_its_unit_and_an_undo()
    {
        _world.Deploy("web", "a", "containers: [{name: main}]");

        Diagnosis told = Crash("web", "containers: [{name: main, resources: {limits: {memory: 256m}}}]", "");

        Assert.Contains("256Mi", told.Remedy, StringComparison.Ordinal);
        Assert.NotNull(told.Undo);
    }

    [Theory]
    [InlineData("shop", "database", 1)]
    [InlineData("shop", "asked-by-a-neighbour", 0)]
    [InlineData("other", "database", 0)]
    public void Init_container_is_told_only_the_denied_name_that_it_has(string space, string denied, int diagnoses)
    {
        const string Spec = $"initContainers: [{{name: wait, command: [sh, -c, 'until nslookup database; do :; done']}}], {World.Web}";
        _world.Deploy("web", "a", Spec);
        _world.PodOf("web", "a", Spec, "phase: Pending, initContainerStatuses: [{name: wait, state: {running: {}}}]");

        Assert.Equal(diagnoses, Seeing(NodeSight.Empty with { Denied = [new(space, denied)] }, seconds: 40).Count);
    }

    [Fact]
    public void Server_that_listens_by_udp_is_told_the_protocol()
    {
        Serve();

        Diagnosis told = Assert.Single(Seeing(NodeSight.Empty with { Pods = [new("shop", "web-a-0", [], [], [8080]) { Udp = [8080] }] }));

        Assert.Contains("8080/UDP", told.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Route_that_has_only_ever_got_400_is_a_warning()
    {
        Serve();
        var route = new FailingRoute("shop", "site", "shop.test/", "web", CallFailure.Rejected, 400, 9, 9, 10, HasWorked: false);

        Diagnosis told = Assert.Single(Seeing(NodeSight.Empty with { Routes = [route] }));

        Assert.Equal(Severity.Warning, told.Severity);
        Assert.Contains("backend-protocol", told.Remedy, StringComparison.Ordinal);
    }

    private void Serve()
    {
        _world.Deploy("web", "a", status: "replicas: 1, readyReplicas: 1");
        _world.PodOf("web", "a", status: _world.Running(isReady: true));
        _world.Service("web", "web");
    }

    private Diagnosis Crash(string app, string spec, string line)
    {
        _world.Pass(600);
        _world.Deploy(app, "b", spec);
        HiveObject pod = _world.PodOf(app, "b", spec, _world.Crashed());
        _world.Record(EntryType.Crashed, pod, null, line);
        return _world.Later();
    }

    private IReadOnlyList<Diagnosis> Seeing(NodeSight sight, int seconds = 20)
    {
        _world.Pass(seconds);
        return Diagnoser.Examine(_world.View(new ReceivedSight("n1", _world.Now, sight)), _world).Diagnoses;
    }
}
