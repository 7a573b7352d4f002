using Hive.Compose;
using Hive.Objects;
using Xunit;

namespace Hive.Tests.Composing;

/// <summary>The objects and remarks for the keys of a Compose file.</summary>
public sealed class TranslationTests
{
    private const string Data = "volumes: {data: , more: }";

    internal static SampleProject Web(string keys, string rest = "") => new($"services:\n  web:\n    {{image: web, {keys}}}\n{rest}\n");

    internal static T[] All<T>(SampleProject sample) where T : HiveObject, new()
    {
        Translation? translation = sample.Translate();
        Assert.True(translation is not null, string.Join('\n', sample.Remarks.InOrder));
        return [.. translation.Objects.Where(one => one.Kind == new T().Kind)
            .Select(one => HiveJson.Read<T>(HiveJson.WriteNode(one.Document)).Value!)];
    }

    internal static PodSpec PodOf(SampleProject sample) => All<Deployment>(sample).Single(one => one.Name == "web").Spec.Template.Spec;

    [Theory]
    [InlineData("enviroment: {}", true, "did you mean environment?")]
    [InlineData("healthcheck: {test: a, intervall: 1s}", true, "did you mean interval?")]
    [InlineData("x-hive: {hosts: a}", true, "did you mean host?")]
    [InlineData("x-hive: {host: a.example}", true, "needs the port")]
    [InlineData("x-hive: {mounts: {/nowhere: node}}", true, "/nowhere")]
    [InlineData("volumes: [/var/run/docker.sock:/s]", true, "x-hive: {mounts: {/s: node}}")]
    [InlineData("volumes: [/etc/ssl:/s:ro]", true, "belongs to the machine")]
    [InlineData("devices: [/dev/dri]", true, "privileged")]
    [InlineData("security_opt: [seccomp:strict.json]", true, "strict.json")]
    [InlineData("network_mode: service:vpn", true, "host, none, bridge")]
    [InlineData("networks: {default: {ipv4_address: 10.0.0.2}}", true, "no fixed address")]
    [InlineData("user: ann:staff", true, "number of the group")]
    [InlineData("mem_limit: lots", true, "such as 256m")]
    [InlineData("logging: {driver: syslog}", false, "logging: has no effect")]
    [InlineData("ports: [127.0.0.1:80:80]", false, "hive port-forward -n shop deploy/web 80")]
    [InlineData("command: a && b", false, "sh -c")]
    [InlineData("restart: no", false, "job: true")]
    [InlineData("working_dir: /$NONE", false, "NONE is not set")]
    public void What_is_not_honoured_is_named_with_its_line(string keys, bool stops, string text)
    {
        SampleProject sample = Web(keys);

        Assert.Equal(stops, sample.Translate() is null);
        Remark remark = Assert.Single(sample.Remarks.InOrder);
        Assert.Equal(new SourceLine("/work/shop/compose.yaml", 3), remark.Place);
        Assert.Contains(text, remark.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ports: [80:80]", "RollingUpdate")]
    [InlineData("ports: [80:80], volumes: [data:/data]", "Recreate")]
    [InlineData("ports: [80:80], volumes: [./new:/data]", "Recreate")]
    [InlineData("volumes: [data:/data], deploy: {update_config: {order: start-first}}", "Recreate")]
    [InlineData("ports: [80:80], volumes: [data:/data:ro]", "RollingUpdate")]
    [InlineData("command: worker", "Recreate")]
    public void Only_a_service_with_visitors_and_without_data_has_two_versions_at_once(string keys, string strategy) =>
        Assert.Equal(strategy, All<Deployment>(Web(keys, Data))[0].Spec.Strategy.Type);

    [Theory]
    [InlineData("deploy: {mode: global, update_config: {order: stop-first, delay: 5s}}")]
    [InlineData("deploy: {update_config: {parallelism: 1}}, x-hive: {job: true}")]
    public void Update_config_of_a_service_without_a_Deployment_only_warns(string keys)
    {
        SampleProject sample = Web(keys);

        Assert.NotNull(sample.Translate());
        Assert.Contains(sample.Remarks.InOrder, remark => remark.Text.Contains("a Job has no rollout", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ports: [127.0.0.1:80:80, '[::1]:81:81']", "")]
    [InlineData("expose: [80]", "")]
    [InlineData("ports: [80:80]", "networks: {default: {internal: true}}")]
    [InlineData("ports: [80:80], network_mode: none", "")]
    public void A_port_that_Compose_keeps_inside_stays_inside(string keys, string rest)
    {
        Assert.Equal("None", Assert.Single(All<Service>(Web(keys, rest)), one => !LastingAddress.HasAllPorts(one)).Spec.ClusterIP);
        Assert.All(All<Service>(Web(keys, rest)), one => Assert.Equal(("", 0), (one.Spec.Type, one.Spec.ExternalIPs.Count)));
        Assert.DoesNotContain(Assert.Single(All<NetworkPolicy>(Web(keys, rest))).Spec.Ingress, rule => rule.From.Count == 0);
    }

    [Fact]
    public void A_published_port_opens_nothing_else()
    {
        SampleProject sample = Web("ports: [8080:80, 10.0.0.1:53:53/udp], expose: [9000]");

        Service[] services = [.. All<Service>(sample).Where(one => !LastingAddress.HasAllPorts(one))];

        Assert.False(services[1].Spec.AllocateLoadBalancerNodePorts);
        Assert.Equal(8080, Assert.Single(services[1].Spec.Ports).Port);
        Assert.Equal(["10.0.0.1"], services[2].Spec.ExternalIPs);
        Assert.Equal(["80", "53"], All<NetworkPolicy>(sample)[0].Spec.Ingress[1].Ports.Select(port => $"{port.Port}"));
        Assert.False(PodOf(sample).AutomountServiceAccountToken);
    }

    [Fact]
    public void A_host_gets_an_Ingress_with_TLS()
    {
        IngressSpec spec = Assert.Single(All<Ingress>(Web("expose: [3000], x-hive: {host: Shop.example}"))).Spec;

        Assert.Equal(("shop.example", "shop.example-tls"), (spec.Tls[0].Hosts[0], spec.Tls[0].SecretName));
        Assert.Equal(3000, spec.Rules[0].Http!.Paths[0].Backend.Service!.Port.Number);
    }

    [Theory]
    [InlineData("env_file: file", "")]
    [InlineData("volumes: [./file:/file]", "")]
    [InlineData("secrets: [key]", "secrets: {key: {file: file}}")]
    [InlineData("configs: [key]", "configs: {key: {file: file}}")]
    public void A_changed_file_changes_the_pod_without_standing_in_it(string keys, string rest)
    {
        string PodWith(string value) => HiveJson.ToNode(PodOf(Web(keys, $"{rest}\n--- file\nA={value}"))).ToJsonString();

        Assert.Equal(PodWith("sesame"), PodWith("sesame"));
        Assert.NotEqual(PodWith("sesame"), PodWith("other"));
        Assert.DoesNotContain("sesame", PodWith("sesame"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("volumes: [./site:/srv:ro]", "files")]
    [InlineData("volumes: [./site:/etc/site]", "files")]
    [InlineData("volumes: [./site/page:/page]", "files")]
    [InlineData("volumes: [./site:/srv]", "volume")]
    [InlineData("volumes: [./site:/a:ro, ./site:/b]", "volume")]
    [InlineData("volumes: [./site/page:/page], x-hive: {mounts: {/page: volume}}", "volume")]
    [InlineData("volumes: [/run/a.sock:/s], x-hive: {mounts: {/s: node}}", "node")]
    public void A_mounted_path_gets_its_form(string keys, string form)
    {
        Volume volume = Assert.Single(PodOf(Web(keys, "--- site/page\ntext")).Volumes);

        Assert.Equal(form, volume.Secret is not null ? "files" : volume.HostPath is not null ? "node" : "volume");
    }

    /// <summary>These names must never change. A project would start on empty volumes.</summary>
    [Theory]
    [InlineData("/work/shop")]
    [InlineData("/home/ann/other/shop")]
    public void Claims_have_the_same_names_in_every_checkout(string folder)
    {
        const string Text = "services: {web: {image: a, volumes: [My_data:/a, ./db/:/b, ~/db:/c, /srv/db:/d, /e]}}\nvolumes: {My_data: }";

        IEnumerable<string> names = All<PersistentVolumeClaim>(new SampleProject(Text, folder)).Select(claim => claim.Name);

        Assert.Equal(["my-data", "db-7bdc25d1", "db-fcd436a4", "db-109c2225", "web-5ecc8c50"], names);
    }

    [Theory]
    [InlineData("services: {a_b: {image: a}, a-b: {image: a}}")]
    [InlineData("services: {a: {image: a, volumes: [a_b:/a, a-b:/b]}}\nvolumes: {a_b: , a-b: }")]
    public void Two_names_never_share_an_object(string text)
    {
        var sample = new SampleProject(text);

        Assert.Null(sample.Translate());
        Assert.Contains("Rename one", Assert.Single(sample.Remarks.InOrder).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Services_that_share_several_claims_attract_each_other()
    {
        SampleProject sample = Web("volumes: [data:/a, more:/b]", $"  b: {{image: b, volumes: [more:/b]}}\n  c: {{image: c}}\n{Data}");

        Assert.Equal([true, true, false], All<Deployment>(sample).Select(one => one.Spec.Template.Spec.Affinity is not null));
    }

    [Fact]
    public void A_limit_reserves_nothing()
    {
        ResourceRequirements amounts = PodOf(Web("mem_limit: 256m, cpus: 1.5")).Containers[0].Resources;

        Assert.Equal(("cpu=1500m,memory=256Mi", "cpu=0,memory=0"), ($"{amounts.Limits}", $"{amounts.Requests}"));
    }

    [Theory]
    [InlineData("tty: true", 1, true)]
    [InlineData("volumes: [data:/data]", 1, true)]
    [InlineData("volumes: [/dev:/data], x-hive: {mounts: {/data: skip}}", 1, true)]
    [InlineData("tmpfs: [/data]", 0, true)]
    [InlineData("x-hive: {image_volumes: false}", 0, false)]
    [InlineData("scale: 2, x-hive: {image_volumes: false}", 0, false)]
    public void A_VOLUME_of_the_image_gets_a_claim_unless_the_file_decides(string keys, int claims, bool isGuarded)
    {
        SampleProject sample = Web(keys, Data);
        sample.Images.Volumes["web"] = ["/data"];

        PodTemplateSpec template = All<Deployment>(sample)[0].Spec.Template;

        Assert.Equal(claims, template.Spec.Volumes.Count(volume => volume.PersistentVolumeClaim is not null));
        Assert.Equal(isGuarded, template.Metadata.Annotations.ContainsKey(ImageVolumeGuard.Annotation));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Several_replicas_are_refused_only_if_a_VOLUME_has_a_claim(bool hasClaim)
    {
        SampleProject sample = Web("scale: 2");
        sample.Images.Volumes["web"] = hasClaim ? ["/data"] : [];

        Assert.Equal(hasClaim, sample.Translate() is null);
    }

    [Theory]
    [InlineData("/data/", false)]
    [InlineData("/tmp", false)]
    [InlineData("/data/inner", true)]
    [InlineData("/runs", true)]
    public void A_container_waits_for_a_mount_at_each_lasting_VOLUME(string volume, bool waits)
    {
        Container container = PodOf(Web("volumes: [data:/data]", Data)).Containers[0];

        Assert.Equal(waits, ImageVolumeGuard.FindProblem(container, [volume]) is not null);
    }

    [Fact]
    public void Filling_a_read_only_volume_does_not_count_as_writing() =>
        Assert.Empty(RolloutOverlap.WrittenClaims(PodOf(Web("volumes: [data:/data:ro]", Data))));

    [Theory]
    [InlineData("x-hive: {job: true}")]
    [InlineData("build: .")]
    public void A_push_under_the_same_tag_changes_the_workload(string keys)
    {
        string WorkloadWith(string digest)
        {
            SampleProject sample = Web(keys);
            sample.Images.Pushed["web"] = digest;
            return sample.Translate()!.Services[0].Workload.Document.ToJsonString();
        }

        Assert.NotEqual(WorkloadWith("one"), WorkloadWith("two"));
    }

    [Fact]
    public void An_awaited_service_is_a_Job_that_comes_first()
    {
        SampleProject sample = Web("depends_on: {setup: {condition: service_completed_successfully}}", "  setup: {image: a}");

        Assert.Equal(["Job", "Deployment"], sample.Translate()!.Services.Select(service => service.Workload.Kind));
    }

    [Theory]
    [InlineData("true", 2)]
    [InlineData("false", 1)]
    public void A_service_follows_a_changed_dependency_only_with_restart(string restart, int versions)
    {
        string keys = $"depends_on: {{db: {{condition: service_started, restart: {restart}}}}}";
        string WebWith(int tag) => Web(keys, $"  db: {{image: db{tag}}}").Translate()!.Services[1].Workload.Document.ToJsonString();

        Assert.Equal(versions, Enumerable.Range(1, 2).Select(WebWith).Distinct().Count());
    }
}
