using Xunit;

namespace Hive.Objects.Tests;

public sealed class ApiFeaturesTests
{
    [Fact]
    public void Each_field_of_a_feature_exists() => Assert.All(ApiFeatures.All.SelectMany(feature => feature.Fields), name =>
    {
        Type record = typeof(Pod).Assembly.GetType($"Hive.Objects.{name.Split('.')[0]}", throwOnError: true)!;
        Assert.True(TypeSchema.Of(record).TryFind(name.Split('.')[1], out _));
    });

    [Fact]
    public void Stored_object_keeps_a_feature_that_is_off()
    {
        var stored = new Lease { Spec = new LeaseSpec { Strategy = "OldestEmulationVersion" } };
        Lease next = stored with { Spec = stored.Spec with { PreferredHolder = "a" } };

        Assert.Equal(next.Spec, ((Lease)ObjectLifecycle.Update(KindOf<Lease>.Definition, next, stored, "")).Spec);
        Assert.Empty(KindOf<Lease>.Definition.WarningsOfDropped(next, stored));
    }

    [Fact]
    public void Address_that_a_service_asks_of_cilium_gets_a_warning()
    {
        var service = new Service
        {
            Metadata = new() { Annotations = StringMap.Of(("lbipam.cilium.io/ips", "192.0.2.1")) },
            Spec = new() { Type = ServiceType.LoadBalancer },
        };

        Assert.EndsWith("use spec.loadBalancerIP", Assert.Single(KindOf<Service>.Definition.WarningsOf(service)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DnsAliases.Most, 0)]
    [InlineData(DnsAliases.Most + 1, 1)]
    public void Aliases_beyond_the_limit_get_a_warning(int aliases, int warnings)
    {
        string names = string.Join(',', Enumerable.Range(0, aliases).Select(number => $"name{number}"));
        var service = new Service { Metadata = new() { Annotations = StringMap.Of((DnsAliases.Annotation, names)) } };

        Assert.Equal(warnings, KindOf<Service>.Definition.WarningsOf(service).Count);
    }

    [Fact]
    public void Autoscaler_without_the_group_of_its_target_is_accepted_with_a_warning()
    {
        KindDefinition kind = KindOf<HorizontalPodAutoscaler>.Definition;
        var stored = new HorizontalPodAutoscaler
        {
            Metadata = new() { Name = "a", Namespace = "a" },
            Spec = new() { MaxReplicas = 2, ScaleTargetRef = new() { Kind = "Deployment", Name = "a" } },
        };

        HiveObject next = ObjectLifecycle.Update(kind, stored with { Spec = stored.Spec with { MaxReplicas = 3 } }, stored, "");

        Assert.Empty(kind.ValidateCreate(next));
        Assert.Empty(kind.ValidateUpdate(next, stored));
        Assert.StartsWith("spec.scaleTargetRef.apiVersion", Assert.Single(kind.WarningsOf(next)), StringComparison.Ordinal);
    }
}
