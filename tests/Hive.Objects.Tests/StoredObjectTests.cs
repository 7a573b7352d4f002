using Xunit;

namespace Hive.Objects.Tests;

/// <summary>Objects that an earlier release stored, with other defaults and fewer rules.</summary>
public sealed class StoredObjectTests
{
    private static readonly Time Now = new(1_800_000_000);
    private static readonly Container Good = new() { Name = "good", Image = "web:1" };

    private static readonly Container Bad = new()
    {
        Name = "bad",
        Image = "web:1",
        SecurityContext = new SecurityContext { Privileged = true, AllowPrivilegeEscalation = false },
    };

    [Fact]
    public void Invalid_stored_object_can_change_in_other_fields()
    {
        var stored = Stored(DeploymentOf(Bad));
        Assert.NotEmpty(KindOf<Deployment>.Definition.ValidateCreate(stored));
        Assert.Empty(Update(stored, stored with { Spec = stored.Spec with { Replicas = 5 } }));
        Assert.Empty(Update(stored, DeploymentOf(Good, Bad with { Image = "web:2" })));
    }

    [Fact]
    public void Stored_error_excuses_neither_another_error_nor_a_second_one_of_its_sort()
    {
        var stored = Stored(DeploymentOf(Bad));
        Assert.Equal(["spec.template.spec.containers[0].image"], Update(stored, DeploymentOf(Bad with { Image = "" })));
        Assert.Single(Update(stored, DeploymentOf(Bad, Bad with { Name = "second" })));
    }

    [Fact]
    public void New_error_is_found_behind_more_stored_errors_than_an_answer_reports()
    {
        Container[] many = [.. Enumerable.Range(0, ObjectLimits.ReportedCauses + 1).Select(i => Bad with { Name = $"c{i}" })];
        var stored = Stored(DeploymentOf(many));
        Assert.Empty(Update(stored, DeploymentOf([.. many, Good])));
        Assert.Single(Update(stored, DeploymentOf([.. many, Good with { Image = "" }])));
    }

    [Theory]
    [InlineData("")]
    [InlineData("status")]
    [InlineData("resize")]
    [InlineData("ephemeralcontainers")]
    public void Invalid_stored_pod_can_be_written(string subresource)
    {
        var stored = Stored(TestData.Pod(spec => spec with { Containers = [Bad] })) with
        {
            Status = new PodStatus { PodIP = "none", PodIPs = [new PodIP { Ip = "none" }] },
        };
        Assert.Empty(Update(stored, stored with { Status = stored.Status with { Message = "new" } }, subresource));
    }

    [Fact]
    public void Stored_pod_keeps_a_field_that_a_new_pod_loses()
    {
        var stored = Stored(TestData.Pod());
        stored = stored with { Spec = stored.Spec with { HostnameOverride = "not_valid" } };
        Assert.Empty(Update(stored, stored));
        Assert.Null(Stored(stored).Spec.HostnameOverride);
    }

    [Fact]
    public void Job_with_the_defaults_of_an_earlier_release_accepts_its_manifest_again()
    {
        OrdinalMap<Quantity> cpu = [new("cpu", Quantity.FromValue(1))];
        var stored = Stored(JobOf(new ResourceRequirements { Limits = cpu, Requests = cpu }));
        Assert.Empty(Update(stored, Stored(JobOf(new ResourceRequirements { Limits = cpu }))));
        Assert.Equal(["spec.template"], Update(stored, Stored(JobOf(new ResourceRequirements { Requests = cpu }))));
    }

    [Fact]
    public void Claim_with_a_larger_volume_than_it_asked_for_can_be_labelled()
    {
        var stored = Stored(TestData.Read<PersistentVolumeClaim>("""
            {"metadata":{"name":"a","namespace":"a"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1"}}}}
            """));
        stored = stored with { Status = stored.Status with { Phase = "Bound", Capacity = [new("storage", Quantity.FromValue(5))] } };
        Assert.Empty(Update(stored, stored with { Metadata = stored.Metadata with { Labels = StringMap.Of(("a", "b")) } }));
    }

    private static Deployment DeploymentOf(params Container[] containers)
    {
        var deployment = TestData.Deployment();
        var template = deployment.Spec.Template with { Spec = new PodSpec { Containers = containers } };
        return deployment with { Spec = deployment.Spec with { Template = template } };
    }

    private static Job JobOf(ResourceRequirements resources) => new()
    {
        Metadata = new ObjectMeta { Name = "job", Namespace = "default" },
        Spec = new JobSpec
        {
            Template = new() { Spec = new PodSpec { RestartPolicy = "Never", Containers = [Good with { Resources = resources }] } },
        },
    };

    private static T Stored<T>(T item) where T : HiveObject => (T)ObjectLifecycle.Create(KindOf<T>.Definition, item, "uid", Now);

    private static string[] Update<T>(T stored, T submitted, string subresource = "") where T : HiveObject
    {
        var kind = KindOf<T>.Definition;
        var written = ObjectLifecycle.Update(kind, submitted, stored, subresource);
        return [.. ObjectLifecycle.Validate(kind, written, stored, subresource).Select(cause => cause.Field)];
    }
}
