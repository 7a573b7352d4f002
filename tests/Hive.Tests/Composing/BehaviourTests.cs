using Hive.Commands.Applying;
using Hive.Compose;
using Hive.Objects;
using Xunit;
using static Hive.Tests.Composing.TranslationTests;

namespace Hive.Tests.Composing;

/// <summary>The objects that make a project behave as under Docker. The suite "lives" compares the behaviour itself.</summary>
public sealed class BehaviourTests
{
    [Theory]
    [InlineData("container_name: My_Web", true, "web,my_web")]
    [InlineData("deploy: {endpoint_mode: dnsrr}", true, "web")]
    [InlineData("x-hive: {pod_addresses: true}", true, null)]
    [InlineData("network_mode: host", false, null)]
    [InlineData("x-hive: {job: true}", false, null)]
    public void Names_of_a_single_replica_have_a_lasting_address(string keys, bool hasAddress, string? ownNames)
    {
        Service? address = All<Service>(Web(keys)).SingleOrDefault(LastingAddress.HasAllPorts);
        PodTemplateSpec? template = All<Deployment>(Web(keys)).SingleOrDefault()?.Spec.Template;

        Assert.Equal(hasAddress, address is not null);
        Assert.Equal(ownNames is null ? [] : [address!.Name], LastingAddress.Of(All<Service>(Web(keys)).Single(one => one.Name == "web")));
        Assert.Equal(ownNames, template?.Metadata.Annotations.Get(LastingAddress.OwnNamesAnnotation));
    }

    [Fact]
    public void Each_replica_has_a_lasting_address()
    {
        Service[] services = All<Service>(Web("scale: 2"));
        Service[] addresses = [.. services.Where(LastingAddress.HasAllPorts)];

        Assert.Equal(["web-lasting-address", "web-lasting-address-2"], LastingAddress.Of(services.Single(one => one.Name == "web")));
        Assert.Equal(["a", "b"], addresses.SelectMany(address => LastingAddress.ShareOf(address, ["a", "b"])));
    }

    [Theory]
    [InlineData("scale: 17", 16)]
    [InlineData("deploy: {mode: global}", 2)]
    public void More_pods_than_addresses_share_them(string keys, int count)
    {
        Service[] services = All<Service>(Web(keys));
        int[] pods = [.. Enumerable.Range(0, 17)];

        Assert.Equal(count, LastingAddress.Of(services.Single(one => one.Name == "web")).Length);
        Assert.Equal(pods, services.Where(LastingAddress.HasAllPorts).SelectMany(one => LastingAddress.ShareOf(one, pods)).Order());
    }

    [Theory]
    [InlineData("{external: true}", "edge")]
    [InlineData("{name: proxy}", "proxy")]
    [InlineData("{}", null)]
    public void Network_with_a_name_of_its_own_admits_the_members_of_other_namespaces(string network, string? shared)
    {
        SampleProject sample = Web("networks: [edge]", $"  db: {{image: a}}\nnetworks: {{edge: {network}}}");
        string[] wanted = shared is null ? [] : [shared];
        string[] labels = [.. wanted.Select(SharedNetworks.LabelOf)];
        IEnumerable<string> AdmittedBy(string service) => All<NetworkPolicy>(sample).Single(one => one.Name == service).Spec.Ingress
            .SelectMany(rule => rule.From)
            .SelectMany(peer => peer.NamespaceSelector?.MatchExpressions ?? [])
            .Select(demand => demand.Key);

        Assert.Equal(wanted, SharedNetworks.Of(Assert.Single(All<Namespace>(sample))));
        Assert.Equal(wanted, SharedNetworks.Of(All<Service>(sample).Single(one => one.Name == "web")));
        Assert.Equal(labels, AdmittedBy("web"));
        Assert.Empty(AdmittedBy("db"));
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

    [Fact]
    public void One_off_command_gets_the_settings_and_dependencies_of_its_service_but_no_calls()
    {
        const string Keys = "profiles: [tools], ports: [80:80], container_name: front, scale: 2, depends_on: [db], "
            + "volumes: [data:/data, /cache], x-hive: {host: a.example}";
        SampleProject sample = Web(Keys, "  db: {image: db}\n  other: {image: a}\nvolumes: {data: }");
        sample.OneOff = new OneOff("web", ["migrate", "$(all)"], "1");

        Translation translation = sample.Translate()!.OnlyFor("web-run-1", new HashSet<string>());

        Assert.Equal(["db", "web-run-1"], translation.Services.Select(service => service.Name));
        Assert.Equal(["Service", "NetworkPolicy", "Job"], translation.Services[1].Objects.Select(one => one.Kind));
        Assert.Empty(Assert.Single(translation.OnlyFor("web-run-1", new HashSet<string> { "db" }).Services).Needs);
        JobSpec job = Assert.Single(All<Job>(sample)).Spec;
        Assert.Equal((1, 0), (job.Completions, job.BackoffLimit));
        Assert.Equal(["migrate", "$$(all)"], job.Template.Spec.Containers[0].Args);
        Assert.Equal(["data"], job.Template.Spec.Volumes.Select(volume => volume.PersistentVolumeClaim?.ClaimName).OfType<string>());
    }

    [Fact]
    public void All_refusals_come_at_once()
    {
        SampleProject sample = Web("mem_limit: lots, user: ann:staff, enviroment: {}", "  db: {image: a, network_mode: service:web}");

        Assert.Null(sample.Translate());
        IEnumerable<string> keys = sample.Remarks.InOrder.Where(remark => remark.Stops).Select(remark => remark.Text.Split(':')[0]);
        Assert.Equal(["enviroment", "mem_limit", "network_mode", "user"], keys.Order());
    }

    [Theory]
    [InlineData("volumes: [data:/data:z]", "volumes: {data: }")]
    [InlineData("security_opt: [label=disable]", "")]
    [InlineData("pull_policy: daily", "")]
    public void Key_that_cannot_harm_only_gives_a_warning(string keys, string rest)
    {
        SampleProject sample = Web(keys, rest);

        Assert.NotNull(sample.Translate());
        Assert.Single(sample.Remarks.InOrder);
    }

    [Fact]
    public void Published_port_can_keep_the_address_of_the_visitor()
    {
        Service[] services = All<Service>(Web("ports: [80:80], x-hive: {keep_visitor_address: true}"));

        Assert.Equal("Local", services.Single(one => one.Name == "web-ports").Spec.ExternalTrafficPolicy);
    }

    [Fact]
    public void Large_read_only_folder_is_an_image_whose_name_follows_its_content()
    {
        static string ImageWith(char letter)
        {
            SampleProject sample = Web("volumes: [./site:/www:ro]", $"--- site/photo\n{new string(letter, 200_000)}");
            return Assert.Single(PodOf(sample).Volumes).Image!.Reference;
        }

        Assert.Matches("^localhost/hive-files/shop/site-[0-9a-f]{8}:[0-9a-f]{32}$", ImageWith('a'));
        Assert.Equal(ImageWith('a'), ImageWith('a'));
        Assert.NotEqual(ImageWith('a'), ImageWith('b'));
        Assert.False(NamespacedImages.IsForeign(ImageWith('a'), "shop"));
        Assert.True(NamespacedImages.IsForeign(ImageWith('a'), "sho"));
    }

    [Fact]
    public void Large_folder_stays_a_claim_if_another_service_writes_it()
    {
        string rest = $"  writer: {{image: a, volumes: [./site:/out]}}\n--- site/photo\n{new string('a', 200_000)}";

        Assert.NotNull(Assert.Single(PodOf(Web("volumes: [./site:/www:ro]", rest)).Volumes).PersistentVolumeClaim);
    }

    [Theory]
    [InlineData("pull_policy: always", "web@sha256:1", "IfNotPresent")]
    [InlineData("pull_policy: never", "web", "Never")]
    [InlineData("build: .", "web", "IfNotPresent")]
    public void Workload_records_the_digest_behind_its_tag(string keys, string image, string policy)
    {
        SampleProject sample = Web(keys);
        sample.Images.Digests["web"] = "sha256:1";

        Container container = PodOf(sample).Containers[0];

        Assert.Equal((image, policy), (container.Image, container.ImagePullPolicy));
    }

    [Theory]
    [InlineData("docker.io/library/nginx@sha256:2", "sha256:2")]
    [InlineData("docker://sha256:1", null)]
    public void Pull_waits_for_a_digest_that_comes_after_the_end_of_its_pod(string laterId, string? digest)
    {
        static Pod Ended(string imageId) =>
            new() { Status = new() { Phase = PodPhase.Failed, ContainerStatuses = [new() { ImageID = imageId }] } };
        var watch = new PullWatch("nginx", isRenewed: true);

        Assert.Null(watch.Observe(Ended(""), TimeSpan.Zero));
        Assert.Null(watch.Observe(Ended("docker://sha256:1"), TimeSpan.FromSeconds(1)));
        Assert.Equal((digest, null), watch.Observe(Ended(laterId), TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData("docker.io/library/nginx@sha256:1", "nginx:1", "sha256:1")]
    [InlineData("nas:5000/app@sha256:1", "nas:5000/app", "sha256:1")]
    [InlineData("docker.io/library/other@sha256:1", "nginx:1", null)]
    [InlineData("docker://sha256:1", "nginx:1", null)]
    public void Digest_counts_only_if_it_is_of_the_named_repository(string imageId, string image, string? digest) =>
        Assert.Equal(digest, ImageFacts.DigestIn(imageId, image));
}
