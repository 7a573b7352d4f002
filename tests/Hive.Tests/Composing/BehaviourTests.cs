using Hive.Objects;
using Xunit;
using static Hive.Tests.Composing.TranslationTests;

namespace Hive.Tests.Composing;

/// <summary>The objects that make a project behave as under Docker. The suite "lives" compares the behaviour itself.</summary>
public sealed class BehaviourTests
{
    [Theory]
    [InlineData("container_name: My_Web", true, "web,my_web")]
    [InlineData("scale: 2", true, null)]
    [InlineData("deploy: {endpoint_mode: dnsrr}", true, null)]
    [InlineData("network_mode: host", false, null)]
    [InlineData("x-hive: {job: true}", false, null)]
    public void Names_of_a_single_replica_have_a_lasting_address(string keys, bool hasAddress, string? ownNames)
    {
        Service? address = All<Service>(Web(keys)).SingleOrDefault(LastingAddress.HasAllPorts);
        PodTemplateSpec? template = All<Deployment>(Web(keys)).SingleOrDefault()?.Spec.Template;

        Assert.Equal(hasAddress, address is not null);
        Assert.Equal(ownNames is null ? null : "web", address is null ? null : LastingAddress.AnswersFor(address));
        Assert.Equal(ownNames, template?.Metadata.Annotations.Get(LastingAddress.OwnNamesAnnotation));
    }

    [Theory]
    [InlineData("tty: true", true)]
    [InlineData("restart: 'no'", true)]
    [InlineData("restart: on-failure", true)]
    [InlineData("restart: always", false)]
    [InlineData("restart: unless-stopped", false)]
    public void Program_that_ends_with_0_stays_ended_unless_the_file_restarts_it(string keys, bool staysEnded) =>
        Assert.Equal(staysEnded, RestartOnFailure.AppliesTo(All<Deployment>(Web(keys))[0].Spec.Template.Metadata));

    [Theory]
    [InlineData("healthcheck: {test: a}", "  front: {image: a, depends_on: [web]}", "RollingUpdate")]
    [InlineData("healthcheck: {test: a}, expose: [9000]", "", "RollingUpdate")]
    [InlineData("healthcheck: {test: a}", "", "Recreate")]
    [InlineData("expose: [9000]", "", "Recreate")]
    public void Backend_with_a_health_check_starts_before_the_old_one_ends(string keys, string rest, string strategy) =>
        Assert.Equal(strategy, All<Deployment>(Web(keys, rest)).Single(one => one.Name == "web").Spec.Strategy.Type);
}
