using Hive.Objects;
using Hive.Timeline;
using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>Which change is blamed, and which is not.</summary>
public sealed class BlameTests
{
    private const int Day = 86_400;
    private readonly World _world = new();

    private static string Spec(string image, string more = "") =>
        $"containers: [{{name: main, image: '{image}', envFrom: [{{configMapRef: {{name: settings}}}}], {more}}}]";

    private void Configure(string mode) => _world.Put($"{{kind: ConfigMap, metadata: {{name: settings}}, data: {{MODE: {mode}}}}}");

    private void Crash(string version, string spec, int number = 0) => _world.PodOf("web", version, spec, _world.Crashed(), number);

    private static string TemplateOf(string restart) =>
        $"template: {{metadata: {{labels: {{app: web}}, annotations: {{restart: {restart}}}}}, spec: {{{Spec("web:1")}}}}}";

    private void Restart(string mark) =>
        _world.Put($"{{kind: Deployment, metadata: {{name: web}}, spec: {{replicas: 1, {TemplateOf(mark)}}}}}");

    /// <summary>Version a has worked for a day.</summary>
    private HiveObject Start()
    {
        Configure("fast");
        _world.Deploy("web", "a", Spec("web:1"));
        HiveObject pod = _world.PodOf("web", "a", Spec("web:1"), _world.Running(isReady: true));
        _world.Pass(Day);
        return pod;
    }

    [Fact]
    public void New_image_is_blamed_and_not_a_later_scaling()
    {
        Start();
        _world.Deploy("web", "b", Spec("web:2"));
        long change = _world.Revision;
        Crash("b", Spec("web:2"));
        _world.Deploy("web", "b", Spec("web:2"), replicas: 2);
        Diagnosis found = _world.Later();
        Assert.Equal("ada changed its image from web:1 to web:2", found.Since?.Text);
        Assert.Equal($"hive rollback -n shop deployment/web --to {change - 1}", found.Undo?.Command);
        Assert.Contains("the undo also takes back 1 later change of deployment/web", found.Evidence);
    }

    [Fact]
    public void New_image_is_blamed_after_a_clock_was_ahead()
    {
        const int Ahead = 7200;
        Start();
        // The times in the history never go back, so the change has a time that has not come yet.
        _world.Pass(Ahead);
        _world.Deploy("web", "b", Spec("web:2"));
        _world.Pass(-Ahead);
        Crash("b", Spec("web:2"));
        Assert.Equal("ada changed its image from web:1 to web:2", _world.Later().Since?.Text);
    }

    [Theory]
    [InlineData(false, "configmap/settings")]
    [InlineData(true, "")]
    public void After_a_clock_was_ahead_a_ConfigMap_is_blamed_unless_a_working_rollout_followed_it(bool hasWorked, string blamed)
    {
        const int Ahead = 7200;
        Start();
        _world.Pass(Ahead);
        Configure("fats");
        if (hasWorked) Restart("first");
        Restart("second");
        _world.Pass(-Ahead);
        string owner = World.Owner("Deployment", "web");
        _world.Put($"{{kind: ReplicaSet, metadata: {{name: web-b, {owner}}}, spec: {{{TemplateOf("second")}}}}}");
        Crash("b", Spec("web:1"));

        Assert.Equal(blamed, $"{_world.Later().Undo?.Target}");
    }

    [Fact]
    public void Undo_of_a_second_wrong_image_leads_to_the_one_that_works()
    {
        Start();
        _world.Deploy("web", "b", Spec("web:2"));
        long first = _world.Revision;
        _world.Pass(Day);
        _world.Deploy("web", "c", Spec("web:3"));
        Crash("c", Spec("web:3"));
        Assert.Equal(first - 1, _world.Later().Undo?.Revision);
    }

    [Fact]
    public void Change_that_has_worked_for_minutes_is_not_blamed()
    {
        _world.Delete(Start());
        _world.Deploy("web", "b", Spec("web:2"));
        _world.PodOf("web", "b", Spec("web:2"));
        _world.Pass(200);
        Crash("b", Spec("web:2"));
        Assert.Null(_world.Later().Since);
    }

    [Fact]
    public void Template_is_not_blamed_if_another_pod_works_with_it()
    {
        _world.Delete(Start());
        _world.Deploy("web", "b", Spec("web:2"), replicas: 2);
        _world.PodOf("web", "b", Spec("web:2"));
        Crash("b", Spec("web:2"), number: 1);
        Assert.Null(_world.Later().Since);
    }

    [Fact]
    public void Old_change_is_not_blamed_for_a_new_pod()
    {
        _world.Delete(Start());
        _world.Deploy("web", "b", Spec("web:2"));
        _world.Pass(Day);
        Crash("b", Spec("web:2"));
        Assert.Null(_world.Later().Since);
    }

    [Fact]
    public void ConfigMap_is_blamed_if_only_pods_from_before_its_change_work()
    {
        Start();
        Configure("fats");
        _world.Pass(Day);
        _world.Deploy("web", "b", Spec("web:1"));
        Crash("b", Spec("web:1"));
        Assert.Equal("configmap/settings", $"{_world.Later().Undo?.Target}");
    }

    [Fact]
    public void ConfigMap_is_not_blamed_for_a_crash_that_began_before_its_change()
    {
        Start();
        _world.Deploy("web", "b", Spec("web:2"));
        Crash("b", Spec("web:2"));
        _world.Pass(30);
        Configure("slow");
        Assert.Equal("deployment/web", $"{_world.Later().Undo?.Target}");
    }

    [Fact]
    public void Of_two_suspects_both_are_named_and_none_is_undone()
    {
        Start();
        Configure("slow");
        _world.Deploy("web", "b", Spec("web:2"));
        Crash("b", Spec("web:2"));
        Diagnosis found = _world.Later();
        Assert.Null(found.Undo);
        Assert.Equal(2, found.Evidence.Count(line => line.StartsWith("one of 2 possible causes", StringComparison.Ordinal)));
    }

    [Fact]
    public void Deleted_Service_that_a_container_names_is_blamed()
    {
        string spec = Spec("web:1", "env: [{name: URL, value: 'postgres://db.shop:5432/x'}]");
        Configure("fast");
        _world.Deploy("web", "a", spec);
        _world.PodOf("web", "a", spec);
        _world.Pass(Day);
        _world.Delete(_world.Service("db", "db"));
        _world.Delete(_world.Service("other", "other"));
        Crash("a", spec);
        Assert.Equal("hive undelete -n shop service/db", _world.Later().Undo?.Command);
    }

    [Fact]
    public void New_reference_is_blamed_and_not_an_older_deletion()
    {
        _world.Delete(_world.Put("{kind: ConfigMap, metadata: {name: settings}}"));
        _world.Deploy("web", "a");
        _world.Deploy("web", "b", Spec("web:1"));
        _world.PodOf("web", "b", Spec("web:1"), "phase: Pending");
        Assert.Equal("deployment/web", $"{_world.Later().Undo?.Target}");
    }

    [Fact]
    public void Undo_of_a_second_wrong_selector_leads_to_the_one_that_matches()
    {
        _world.PodOf("api", "a");
        _world.Service("api", "api");
        long good = _world.Revision;
        _world.Service("api", "apl");
        _world.Service("api", "apk");
        Assert.Equal(good, _world.Later().Undo?.Revision);
    }

    [Fact]
    public void Lower_memory_limit_is_blamed_although_the_pod_ran_for_hours()
    {
        string small = Spec("web:1", "resources: {limits: {memory: 24Mi}}");
        _world.Delete(Start());
        _world.Deploy("web", "b", small);
        _world.PodOf("web", "b", small);
        _world.Pass(Day / 4);
        _world.PodOf("web", "b", small, _world.Crashed("OOMKilled"));
        Diagnosis found = _world.Later();
        Assert.Equal("container main was killed 2 times at its memory limit of 24Mi", found.Cause);
        Assert.Equal("deployment/web", $"{found.Undo?.Target}");
    }

    [Fact]
    public void Repair_is_not_undone_while_a_pod_of_the_old_template_still_crashes()
    {
        _world.Delete(Start());
        _world.Deploy("web", "b", Spec("web:2"));
        Crash("b", Spec("web:2"));
        _world.Pass(60);
        _world.Deploy("web", "c", Spec("web:3"));
        Assert.Null(_world.Later().Undo);
    }

    [Fact]
    public void ConfigMap_that_was_put_back_is_not_undone_again()
    {
        Start();
        Configure("fats");
        _world.Deploy("web", "b", Spec("web:1"));
        Crash("b", Spec("web:1"));
        Assert.NotNull(_world.Later().Undo);
        Configure("fast");
        Assert.Null(_world.Later().Undo);
        Assert.Contains("at its next restart", Assert.Single(_world.Later().Evidence), StringComparison.Ordinal);
    }

    [Fact]
    public void Workload_that_never_worked_has_no_undo()
    {
        _world.Deploy("web", "a");
        Crash("a", World.Web);
        Diagnosis found = _world.Later();
        Assert.Equal(("ada created it", null), (found.Since?.Text, found.Undo));
    }

    [Fact]
    public void Changed_Secret_is_blamed_without_its_values_and_only_for_who_may_read_it()
    {
        const string Reading = "containers: [{name: main, image: w, envFrom: [{secretRef: {name: db}}]}]";
        _world.Put("{kind: Secret, metadata: {name: db}, data: {KEY: b2xk}}");
        _world.Deploy("web", "a", Reading);
        _world.Pass(Day);
        _world.Put("{kind: Secret, metadata: {name: db}, data: {KEY: bmV3}}");
        Crash("a", Reading);
        Assert.Equal("ada changed data.KEY of secret/db", _world.Later().Since?.Text);
        _world.Denied.Add("secrets");
        Assert.Null(_world.Later().Since);
    }

    [Fact]
    public void Last_lines_need_the_right_to_read_the_log()
    {
        _world.Record(EntryType.Crashed, _world.PodOf("web", "a", World.Web, _world.Crashed()), null, "no database");
        Assert.Contains("log: no database", _world.Later().Evidence);
        _world.Denied.Add("log");
        Assert.Empty(_world.Later().Evidence);
    }
}
