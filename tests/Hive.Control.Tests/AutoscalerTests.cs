using System.Globalization;
using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>An autoscaler for a Deployment whose pods report their CPU usage.</summary>
public sealed class AutoscalerTests
{
    private readonly Cluster _cluster = Cluster.Leading(new AutoscalerController(), new DeploymentController(), new ReplicaSetController());
    private int _load;

    public AutoscalerTests()
    {
        _cluster.Api = Metrics;
        _cluster.Put(Samples.Deployment("web", 2) is var web ? web
            with
        { Spec = web.Spec with { Template = Samples.Template(cpu: "100m") } } : web);
        Start();
    }

    private int Replicas => _cluster.Get<Deployment>("default", "web").Spec.Replicas!.Value;

    private HorizontalPodAutoscaler Autoscaler => _cluster.Get<HorizontalPodAutoscaler>("default", "web");

    /// <summary>The running pods share the load.</summary>
    private string? Metrics(string path)
    {
        if (path != "/apis/metrics.k8s.io/v1beta1/namespaces/default/pods") return null;
        var running = _cluster.All<Pod>().Where(pod => pod.Status.Phase == "Running").ToList();
        string share = (_load / Math.Max(1, running.Count)).ToString(CultureInfo.InvariantCulture);
        string Item(Pod pod) =>
            $$"""{"metadata":{"name":"{{pod.Name}}"},"timestamp":"{{_cluster.Now.Wall.ToTime()}}","window":"10s","containers":[{"name":"main","usage":{"cpu":"{{share}}m" } }]}""";
        return $$"""{"items":[{{string.Join(',', running.Select(Item))}}]}""";
    }

    private void Start()
    {
        _cluster.Settle();
        foreach (var pod in _cluster.LivingPods.Where(pod => pod.Status.Phase == "Pending"))
            _cluster.Put(Samples.Started(pod, new Time(1), "10.42.0.1") is var started ? started
                with
            { Status = started.Status with { StartTime = new Time(1) } } : started);
    }

    private void Put(int most, HorizontalPodAutoscalerBehavior? behavior = null, params MetricSpec[] metrics) =>
        _cluster.Put(new HorizontalPodAutoscaler
        {
            Metadata = new ObjectMeta { Name = "web", Namespace = "default" },
            Spec = new HorizontalPodAutoscalerSpec
            {
                ScaleTargetRef = new CrossVersionObjectReference { ApiVersion = "apps/v1", Kind = "Deployment", Name = "web" },
                MaxReplicas = most,
                Metrics = metrics,
                Behavior = behavior,
            },
        });

    private void Run(int seconds) => _cluster.Run(seconds, Start);

    private string Condition(string type) =>
        Autoscaler.Status.Conditions.Single(condition => condition.Type == type) is var found ? $"{found.Status} {found.Reason}" : "";

    [Fact]
    public void Autoscaler_scales_up_at_once_and_down_after_five_minutes()
    {
        _load = 400;
        Put(most: 10);
        Run(1);
        Assert.Equal(4, Replicas);
        Assert.Contains(_cluster.All<Event>(), said =>
            said.Reason == "SuccessfulRescale"
                && said.Message == "New size: 4; reason: cpu resource utilization (percentage of request) above target");
        Run(40);
        Assert.Equal(5, Replicas);
        Assert.Equal(80, Autoscaler.Status.CurrentMetrics[0].Resource!.Current.AverageUtilization);

        _load = 100;
        Run(200);
        Assert.Equal(5, Replicas);
        Assert.Equal("True ScaleDownStabilized", Condition("AbleToScale"));
        Run(200);
        Assert.Equal(2, Replicas);
    }

    /// <summary>
    /// Pods that are terminating still had a part of the measured load. Counting it again would
    /// remove too many pods.
    /// </summary>
    [Fact]
    public void One_measurement_changes_the_replicas_only_once()
    {
        _cluster.ChangeSpec<Deployment>("default", "web", web => web with { Spec = web.Spec with { Replicas = 8 } });
        Start();
        _load = 320;
        Put(most: 10, new HorizontalPodAutoscalerBehavior { ScaleDown = new HPAScalingRules { StabilizationWindowSeconds = 0 } });
        _cluster.Settle();
        Assert.Equal(4, Replicas);
    }

    [Fact]
    public void Autoscaler_without_a_change_writes_nothing()
    {
        _load = 160;
        Put(most: 10);
        Run(60);
        var written = _cluster.Store.Revision;
        Run(300);
        Assert.Equal(written, _cluster.Store.Revision);
    }

    [Fact]
    public void History_of_recommendations_survives_a_change_of_leader()
    {
        _load = 400;
        Put(most: 10);
        Run(60);
        _load = 100;
        Run(60);
        _cluster.Lead();
        Run(120);
        Assert.Equal(5, Replicas);
    }

    [Fact]
    public void Replicas_out_of_range_are_corrected_without_metrics()
    {
        _cluster.Api = null;
        Put(most: 1);
        _cluster.Settle();
        Assert.Equal(1, Replicas);
    }

    [Fact]
    public void Missing_metric_is_reported_and_the_replicas_stay_unchanged()
    {
        Put(10, null, new MetricSpec
        {
            Type = "Pods",
            Pods = new PodsMetricSource
            {
                Metric = new MetricIdentifier { Name = "requests" },
                Target = new MetricTarget { Type = "AverageValue", AverageValue = Quantity.FromValue(5) },
            },
        });
        Run(1);
        Assert.Equal(2, Replicas);
        var condition = Autoscaler.Status.Conditions.Single(condition => condition.Type == "ScalingActive");
        Assert.Equal(("False", "FailedGetPodsMetric"), (condition.Status, condition.Reason));
        Assert.Equal(
            "the HPA was unable to compute the replica count: unable to get metric requests: unable to fetch metrics from custom metrics API: the server could not find the requested resource", condition.Message);
    }

    [Theory]
    [InlineData("../../../../../api/v1/namespaces/kube-system/secrets?x=", "web", "requests")]
    [InlineData("Service", "..", "..")]
    [InlineData("Service", "web", "%2e%2e/secrets")]
    public void Names_in_a_metric_cannot_change_the_path_of_the_API_call(string kind, string name, string metric)
    {
        var asked = new List<string>();
        _cluster.Api = path =>
        {
            asked.Add(new Uri(new Uri("https://queen"), path).AbsolutePath);
            return null;
        };
        Put(10, null, new MetricSpec
        {
            Type = "Object",
            Object = new ObjectMetricSource
            {
                DescribedObject = new CrossVersionObjectReference { ApiVersion = "v1", Kind = kind, Name = name },
                Metric = new MetricIdentifier { Name = metric },
                Target = new MetricTarget { Type = "Value", Value = Quantity.FromValue(5) },
            },
        });
        Run(1);
        Assert.Equal(8, Assert.Single(asked).Count(letter => letter == '/'));
        Assert.StartsWith("/apis/custom.metrics.k8s.io/v1beta1/namespaces/default/", asked[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_target_is_reported_and_found_when_it_is_created()
    {
        _cluster.Remove<Deployment>("default", "web");
        Put(most: 10);
        _cluster.Settle();
        Assert.Equal("False FailedGetScale", Condition("AbleToScale"));
        _cluster.Put(Samples.Deployment("web", 20));
        _cluster.Settle();
        Assert.Equal(10, Replicas);
    }

    [Fact]
    public void Target_with_no_replicas_is_left_alone()
    {
        _cluster.ChangeSpec<Deployment>("default", "web", web => web with { Spec = web.Spec with { Replicas = 0 } });
        Put(most: 10);
        Run(20);
        Assert.Equal((0, "False ScalingDisabled"), (Replicas, Condition("ScalingActive")));
    }

    /// <summary>
    /// Examples of Kubernetes: used milli-CPUs of each pod, which each request one CPU (- if
    /// unknown), readiness, target, and the expected number of replicas.
    /// </summary>
    [Theory]
    [InlineData(3, "300 500 700", "yyy", 30, 5, 50)]
    [InlineData(3, "300 500 700", "nyy", 30, 4, 60)]
    [InlineData(3, "400 500 700", "ynn", 30, 3, 40)]
    [InlineData(5, "100 300 500 250 250", "yyyyy", 50, 3, 28)]
    [InlineData(3, "1000 1000 1000", "yyy", 100, 3, 100)]
    [InlineData(2, "1000 -", "yy", 100, 2, 100)]
    [InlineData(2, "1900 -", "yy", 100, 2, 190)]
    [InlineData(2, "600 -", "yy", 100, 2, 60)]
    [InlineData(4, "100 100 100 -", "ynyy", 50, 3, 10)]
    public void Utilization_gives_the_same_number_of_replicas_as_in_Kubernetes(
        int current, string used, string ready, int target, int expected, int utilization)
    {
        var now = new Stamp(default, new Time(10_000).ToWall());
        string[] values = used.Split(' ');
        var pods = values.Select((_, i) => Samples.Pod($"p{i}", Samples.Spec(cpu: "1")) is var pod
            ? Samples.Started(pod, new Time(ready[i] == 'y' ? 1_000 : 1_005), "10.0.0.1", ready[i] == 'y')
            : pod)
            .Select(pod => pod with { Status = pod.Status with { StartTime = new Time(1_000) } }).ToList();
        var samples = values.Index().Where(value => value.Item != "-")
            .ToDictionary(value => $"p{value.Index}",
                value => new PodSample(long.Parse(value.Item, CultureInfo.InvariantCulture), new Time(9_990), 10));
        var proposal = new ReplicaCalculator(pods, current, ScaleTolerance.Of(null), now).ByUtilization("cpu", "", target, samples);
        Assert.Equal((expected, utilization, ""), (proposal.Replicas, proposal.Current.AverageUtilization, proposal.Error));
    }

    [Fact]
    public void Utilization_is_measured_against_the_request_of_the_whole_pod()
    {
        Pod pod = Samples.Pod("p", Samples.Spec() with { Resources = new() { Requests = [new("memory", Quantity.FromValue(2))] } });
        var calculator = new ReplicaCalculator([Samples.Started(pod, default, "10.0.0.1", true)], 1, ScaleTolerance.Of(null), default);

        var proposal = calculator.ByUtilization("memory", "", 50, new Dictionary<string, PodSample> { ["p"] = new(3000, default, 10) });

        Assert.Equal((3, 150), (proposal.Replicas, proposal.Current.AverageUtilization));
    }

    [Fact]
    public void Pod_without_a_resource_request_is_reported()
    {
        var proposal = new ReplicaCalculator([Samples.Pod("p")], 1, ScaleTolerance.Of(null), default).ByUtilization("cpu", "", 50,
            new Dictionary<string, PodSample>());
        Assert.Equal("missing request for cpu in container main of Pod p", proposal.Error);
    }

    /// <summary>
    /// The example from the Kubernetes documentation: at most 4 pods or 10 % per minute, whichever
    /// is more.
    /// </summary>
    [Fact]
    public void Policies_limit_the_speed_of_scaling()
    {
        var rules = new HPAScalingRules
        {
            StabilizationWindowSeconds = 0,
            SelectPolicy = "Max",
            Policies = [new HPAScalingPolicy { Type = "Pods", Value = 4, PeriodSeconds = 60 }, new HPAScalingPolicy
            {
                Type = "Percent",
                Value = 10,
                PeriodSeconds = 60,
            }],
        };
        var spec = new HorizontalPodAutoscalerSpec
        {
            MinReplicas = 10,
            MaxReplicas = 100,
            Behavior = new HorizontalPodAutoscalerBehavior { ScaleDown = rules },
        };
        var history = ScalingHistory.Of(new HorizontalPodAutoscaler(), 80, new Time(0));
        var sizes = new List<int> { 80 };
        for (int minute = 1; sizes[^1] > 10; minute++)
        {
            var now = new Time(minute * 61);
            int next = new ScalingRules(spec, history, now).Bound(sizes[^1], 10).Replicas;
            history.Change(next - sizes[^1], now);
            // No further change is allowed in the rest of the minute.
            Assert.Equal(next, new ScalingRules(spec, history, now.AddSeconds(30)).Bound(next, 10).Replicas);
            sizes.Add(next);
        }
        Assert.Equal([80, 72, 64, 57, 51, 45, 40, 36, 32, 28, 24, 20, 16, 12, 10], sizes);
    }

    [Theory]
    [InlineData("Min", 12)]
    [InlineData("Max", 20)]
    [InlineData("Disabled", 10)]
    public void Select_policy_applies_to_scaling_up(string select, int expected)
    {
        var rules = new HPAScalingRules
        {
            StabilizationWindowSeconds = 0,
            SelectPolicy = select,
            Policies = [new HPAScalingPolicy { Type = "Pods", Value = 2, PeriodSeconds = 60 }, new HPAScalingPolicy
            {
                Type = "Percent",
                Value = 100,
                PeriodSeconds = 60,
            }],
        };
        var spec = new HorizontalPodAutoscalerSpec
        {
            MaxReplicas = 100,
            Behavior = new HorizontalPodAutoscalerBehavior { ScaleUp = rules },
        };
        Assert.Equal(expected, new ScalingRules(spec, ScalingHistory.Of(new HorizontalPodAutoscaler(), 10, new Time(0)),
            new Time(100)).Bound(10, 50).Replicas);
    }
}
