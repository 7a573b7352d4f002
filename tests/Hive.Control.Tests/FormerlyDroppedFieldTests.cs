using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Mistakes in the pod fields that earlier releases dropped.</summary>
public sealed class FormerlyDroppedFieldTests
{
    private readonly Cluster _cluster = Cluster.Leading();

    [Theory]
    [InlineData("pullPolicy", "Always", "always")]
    [InlineData("restartPolicy", "Always", "always")]
    [InlineData("hostnameOverride", "a", "a_")]
    public void Mistake_in_a_field_that_the_workload_already_has_is_refused(string field, string right, string wrong)
    {
        HiveObject stored = Accepted(DeploymentOf(SpecWith(field, right))).New;

        Status? refusal = Admit(CallOf(DeploymentOf(SpecWith(field, wrong)), stored));

        Assert.Contains(field, refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Manifest_with_a_right_and_a_wrong_volume_is_accepted_twice()
    {
        Deployment manifest = DeploymentOf(Samples.Spec() with { Volumes = [VolumeOf("wrong", "always"), VolumeOf("right", "Always")] });

        HiveObject again = Accepted(manifest, Accepted(manifest).New).New;

        Assert.Equal("right", Assert.Single(PodSpecs.Of(again)!.Volumes).Name);
    }

    [Theory]
    [InlineData(true, "Always", true)]
    [InlineData(true, "Never", false)]
    [InlineData(false, "Always", false)]
    [InlineData(false, "Never", true)]
    public void Restart_policy_that_defeats_its_workload_gets_a_warning(bool isJob, string policy, bool isWarned)
    {
        PodSpec spec = SpecWith("restartPolicy", policy);

        AdmissionCall call = Accepted(isJob ? JobOf(spec) : DeploymentOf(spec));

        Assert.Equal(isWarned, call.Warnings.Any(text => text.Contains($"restartPolicy {policy}", StringComparison.Ordinal)));
    }

    private static PodSpec SpecWith(string field, string value) => field switch
    {
        "pullPolicy" => Samples.Spec() with { Volumes = [VolumeOf("a", value)] },
        "restartPolicy" => Samples.Spec() with { Containers = [Samples.Spec().Containers[0] with { RestartPolicy = value }] },
        _ => Samples.Spec() with { HostnameOverride = value },
    };

    private static Volume VolumeOf(string name, string policy) =>
        new() { Name = name, Image = new() { Reference = "a", PullPolicy = policy } };

    private static Deployment DeploymentOf(PodSpec spec)
    {
        Deployment sample = Samples.Deployment("web", 1);
        return sample with { Spec = sample.Spec with { Template = sample.Spec.Template with { Spec = spec } } };
    }

    private static Job JobOf(PodSpec spec) => new()
    {
        Metadata = new() { Name = "once", Namespace = "default" },
        Spec = new() { Template = new() { Spec = spec with { RestartPolicy = RestartPolicy.Never } } },
    };

    private static Status? Admit(AdmissionCall call) => AdmissionChain.Standard(ServiceNetwork.Default).Admit(call);

    private AdmissionCall CallOf(HiveObject item, HiveObject? stored) =>
        new(KindCatalog.BuiltIn.Of(item)!, stored, item, "", new Writer("ann", []), new ViewReader(_cluster.View, []), "uid", default);

    private AdmissionCall Accepted(HiveObject item, HiveObject? stored = null)
    {
        AdmissionCall call = CallOf(item, stored);
        Assert.Null(Admit(call)?.Message);
        return call;
    }
}
