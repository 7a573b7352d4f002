using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>A wall clock that is wrong for a while has no lasting effect.</summary>
public sealed class WrongClockTests
{
    private static readonly TimeSpan Error = TimeSpan.FromHours(2);
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public WrongClockTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"));
        _cluster.Settle();
    }

    /// <summary>The clock is wrong for five seconds, in which something happens.</summary>
    private void WithWrongClock(int sign, Action? meanwhile = null)
    {
        _cluster.MoveWallClock(sign * Error);
        meanwhile?.Invoke();
        _cluster.Run(5, _drones.Work);
        _cluster.MoveWallClock(-sign * Error);
    }

    private static Job WithDeadline(int seconds) =>
        Samples.Job("work", 1, 1) is var job ? job with { Spec = job.Spec with { ActiveDeadlineSeconds = seconds } } : job;

    private bool HasJobFailed => _cluster.Get<Job>("default", "work").Status.Conditions.Any(condition => condition.Type == "FailureTarget");

    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(-1, true)]
    [InlineData(-1, false)]
    public void Toleration_lasts_as_long_as_it_says(int sign, bool isLostMeanwhile)
    {
        _cluster.Put(Samples.Pod("alone", node: "n1"));
        _cluster.Run(2, _drones.Work);
        if (!isLostMeanwhile) _drones.Lose("n1");
        _cluster.Settle();
        WithWrongClock(sign, isLostMeanwhile ? () => _drones.Lose("n1") : null);

        _cluster.Run(290);
        Assert.Single(_cluster.LivingPods);
        _cluster.Run(10);
        Assert.Empty(_cluster.LivingPods);
    }

    [Fact]
    public void Jump_does_not_shorten_the_wait_for_a_fenced_pod()
    {
        _cluster.Set(SettingTable.FenceStatefulSets, "true");
        _cluster.Put(Samples.StatefulSet("db", 1));
        _cluster.Run(10, _drones.Work);
        string[] before = _cluster.PodIds();
        _drones.Lose(_cluster.LivingPods.Single().Spec.NodeName);
        _cluster.Settle();

        _cluster.MoveWallClock(Error);
        _cluster.Run(3, _drones.Work);

        Assert.Equal(before, _cluster.PodIds());
    }

    [Fact]
    public void Pod_that_became_ready_in_the_future_becomes_available()
    {
        var web = Samples.Deployment("web", 1);
        WithWrongClock(1, () => _cluster.Put(web with { Spec = web.Spec with { MinReadySeconds = 20 } }));
        _cluster.Run(20);
        Assert.Equal(1, _cluster.Get<Deployment>("default", "web").Status.AvailableReplicas);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(-1, true)]
    public void Deadline_of_a_Job_comes_neither_early_nor_late(int sign, bool startsMeanwhile)
    {
        if (!startsMeanwhile) _cluster.Put(WithDeadline(200));
        _cluster.Run(2, _drones.Work);
        WithWrongClock(sign, startsMeanwhile ? () => _cluster.Put(WithDeadline(200)) : null);

        _cluster.Run(190);
        Assert.False(HasJobFailed);
        _cluster.Run(15);
        Assert.True(HasJobFailed);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void CronJob_keeps_its_schedule_afterwards(int sign)
    {
        _cluster.Put(Samples.CronJob("tick", "* * * * *"));
        _cluster.Run(62);
        WithWrongClock(sign);
        _cluster.Run(120);

        string[] names = [.. _cluster.All<Job>().Select(job => job.Name)];
        long minute = _cluster.Now.Wall.ToTime().UnixSeconds / 60;
        Assert.Superset(new HashSet<string> { $"tick-{minute - 1}", $"tick-{minute}" }, names.ToHashSet());
    }

    [Fact]
    public void Join_token_outlives_a_short_jump()
    {
        string end = _cluster.Now.Wall.ToTime().AddSeconds(600).ToString();
        _cluster.PutRaw(RegistryKeys.Of("secrets", "kube-system", "bootstrap-token-abcdef"), $$"""
            {"kind":"Secret","apiVersion":"v1","metadata":{"name":"bootstrap-token-abcdef","namespace":"kube-system","uid":"t"},
             "type":"bootstrap.kubernetes.io/token",
             "data":{"expiration":"{{Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(end))}}"} }
            """);
        _cluster.Run(2);
        WithWrongClock(1);
        _cluster.Run(580);
        Assert.Single(_cluster.All<Secret>());
        _cluster.Run(20);
        Assert.Empty(_cluster.All<Secret>());
    }

    [Fact]
    public void Autoscaler_forgets_entries_from_the_future()
    {
        Time now = _cluster.Now.Wall.ToTime(), ahead = now.AddSeconds(7200);
        var notes = StringMap.Of((ScalingHistory.Annotation, $"{ahead.UnixSeconds}=9 {ahead.UnixSeconds}=3 {ahead.UnixSeconds}+6"));

        var history = ScalingHistory.Of(new HorizontalPodAutoscaler { Metadata = new ObjectMeta { Annotations = notes } }, 3, now);

        Assert.Equal([3], history.Recommended(300, now));
        Assert.Equal(0, history.Added(60, now));
    }
}
