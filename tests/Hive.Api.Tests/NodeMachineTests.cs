using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Api.Drones;
using Hive.Api.Storage;
using Hive.Api.Tests.Hosting;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Which machine is a node, and whether the machine of an absent drone is still there.</summary>
public sealed class NodeMachineTests(ApiFixture api) : IClassFixture<ApiFixture>, IAsyncLifetime
{
    private const string Original = "127.0.0.3", Copy = "127.0.0.4", Waits = "Conflict", MergePatch = "application/merge-patch+json";
    private readonly string _name = $"n{Guid.NewGuid():n}";
    private HttpClient _drone = null!;
    private string _uid = "", _lease = "";
    private string? _hardware;
    private bool? _isOnOtherHardware;

    private string NodePath => $"/api/v1/nodes/{_name}";

    private ObjectStorage Storage => new(api.Queen, api.Limits);

    private Node Node => Storage.Find<Node>(Storage.Local, "", _name)!.Value.Value;

    public async Task InitializeAsync()
    {
        _drone = api.Client(api.Authority.Issue($"system:node:{_name}", "system:nodes"));
        _uid = (string)(await api.PostAsync("/api/v1/nodes", $$$"""{"metadata":{"name":"{{{_name}}}"}}"""))["metadata"]!["uid"]!;
        await api.PatchAsync(NodePath + "/status",
            $$$"""{"status":{"nodeInfo":{"bootID":"a"},"addresses":[{"type":"InternalIP","address":"{{{Original}}}"}]}}""");
        await GrantedAsync("a", Original);
    }

    public Task DisposeAsync() => api.DeleteAsync(NodePath);

    [Theory]
    [InlineData("b", Copy)]
    [InlineData("a", Copy)]
    [InlineData("b", Original)]
    public async Task Copy_is_named_and_stays_refused_while_the_original_reboots(string boot, string address)
    {
        await DisputeAsync(boot, address);
        Assert.EndsWith($"{Original} has the name, and {address} is refused", NodeDispute.Of(Node)!.Message, StringComparison.Ordinal);

        EndSession();

        Assert.Equal(NodeDispute.Type, await RefusedAsync(boot, address, wasRefused: true));
        Assert.Equal(NodeDispute.Type, await RefusedAsync("third", "127.0.0.5"));
        await GrantedAsync("rebooted", Original);
    }

    [Theory]
    [InlineData("b", Original)]
    [InlineData("a", Copy)]
    [InlineData("b", Copy)]
    public async Task Machine_with_a_new_boot_or_address_waits_only_for_its_old_session(string boot, string address)
    {
        Assert.Equal(Waits, await RefusedAsync(boot, address));
        Assert.Equal(Waits, await RefusedAsync(boot, address));
        EndSession();

        await GrantedAsync(boot, address);

        Assert.Null(NodeDispute.Of(Node));
    }

    [Fact]
    public async Task Same_hardware_keeps_its_session_at_a_new_address_and_is_recognised_after_a_reboot()
    {
        string first = _lease;
        _hardware = "0a";
        await GrantedAsync("a", Original);

        await GrantedAsync("a", Copy);

        Assert.Equal(first, _lease);
        Assert.Equal("EarlierBoot", await RefusedAsync("b", Copy));
    }

    [Fact]
    public async Task Other_hardware_does_not_get_a_silent_node_with_local_volumes()
    {
        var spec = new PersistentVolumeSpec
        {
            Capacity = OrdinalMap<Quantity>.Empty.With("storage", Quantity.FromValue(1)),
            AccessModes = ["ReadWriteOnce"],
            Local = new() { Path = "/data" },
            NodeAffinity = LocalStorage.AffinityTo(_name),
        };
        var volume = new PersistentVolume { Metadata = new() { Name = _name }, Spec = spec };
        await api.PostAsync("/api/v1/persistentvolumes", HiveJson.ToNode(volume).ToJsonString());
        EndSession();

        _isOnOtherHardware = true;
        Assert.Equal(NodeDispute.Type, await RefusedAsync("b", Copy));
        _isOnOtherHardware = false;
        await GrantedAsync("rebooted", Original);
    }

    [Fact]
    public async Task Earlier_holder_gets_a_node_without_volumes_back_when_its_successor_stays_away()
    {
        EndSession();
        _isOnOtherHardware = false;
        Assert.Equal(NodeDispute.Type, await RefusedAsync("b", Copy, wasRefused: true));

        await api.PatchAsync(NodePath + "/status",
            """{"status":{"conditions":[{"type":"Ready","status":"Unknown","lastTransitionTime":"2001-01-01T00:00:00Z"}]}}""");

        await AskAsync("b", Copy, wasRefused: true, HttpStatusCode.OK);
    }

    [Fact]
    public async Task Copy_does_not_take_the_name_during_an_announced_restart()
    {
        await AnnounceAsync();
        EndSession();

        Assert.Equal(Waits, await RefusedAsync("b", Copy));
        await GrantedAsync("a", Original);
    }

    [Fact]
    public async Task Chosen_copy_gets_the_name_after_the_session_of_the_original()
    {
        await DisputeAsync("b", Copy);

        await AnnotateAsync(NodeDispute.ChoiceAnnotation, Copy);

        Assert.Equal(0, await RenewAsync());
        Assert.Equal(NodeDispute.Type, await RefusedAsync("a", Original));
        Assert.Equal(Waits, await RefusedAsync("b", Copy, wasRefused: true));
        EndSession();
        await AskAsync("b", Copy, wasRefused: true, HttpStatusCode.OK);
    }

    [Theory]
    [InlineData("/api/v1/nodes/NAME", HttpStatusCode.OK)]
    [InlineData("/api/v1/nodes/NAME/status", HttpStatusCode.OK)]
    [InlineData("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/NAME", HttpStatusCode.NotFound)]
    public async Task Write_with_the_session_of_an_earlier_machine_is_refused(string path, HttpStatusCode otherwise)
    {
        string earlier = _lease, bound = path.Replace("NAME", _name, StringComparison.Ordinal) + "?droneSession=";
        EndSession();
        await GrantedAsync("b", Copy);

        await ApiFixture.SendAsync(_drone, HttpMethod.Patch, bound + earlier, "{}", HttpStatusCode.Conflict, MergePatch);
        await ApiFixture.SendAsync(_drone, HttpMethod.Patch, bound + _lease, "{}", otherwise, MergePatch);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Copy_gets_no_node_with_volumes_that_has_forgotten_its_holder(bool wasRefused)
    {
        Node restored = Node with { Status = new NodeStatus() };
        var claim = new SessionRequest(_uid, "b/disk") { Address = Copy, WasRefused = wasRefused, IsOnOtherHardware = !wasRefused };

        Assert.Equal(ClaimVerdict.Refused, NameClaims.Judge(restored, null, claim, NodeObservations.TimeOf(Storage.Local), () => true));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void Machine_with_a_new_boot_and_address_gets_volumes_only_on_its_known_hardware(bool? isOnOther, bool isRefused)
    {
        var claim = new SessionRequest(_uid, "b/disk") { Address = Copy, Hardware = "02aa", IsOnOtherHardware = isOnOther };

        ClaimVerdict verdict = NameClaims.Judge(Node, null, claim, NodeObservations.TimeOf(Storage.Local), () => true);

        Assert.Equal(isRefused, verdict == ClaimVerdict.Refused);
    }

    /// <summary>The rows of <c>NameReleaseTests</c> in which another machine takes the node.</summary>
    [Theory]
    [InlineData(Original, false, null, 0, 0)]
    [InlineData(Copy, false, null, 0, FenceRule.WaitSeconds + 1)]
    [InlineData(Copy, true, null, 0, NodeAbsence.Seconds + FenceRule.WaitSeconds + 1)]
    [InlineData(Copy, false, Copy, 0, FenceRule.WaitSeconds + 1)]
    [InlineData(Copy, true, Copy, 0, FenceRule.WaitSeconds + 1)]
    [InlineData(Copy, false, null, 3600, FenceRule.WaitSeconds + 1)]
    [InlineData(Copy, true, null, 3600, NodeAbsence.Seconds + FenceRule.WaitSeconds + 1)]
    [InlineData(Copy, false, null, -3600, FenceRule.WaitSeconds + 1)]
    [InlineData(Copy, true, null, -3600, NodeAbsence.Seconds + FenceRule.WaitSeconds + 1)]
    public async Task Other_machine_waits_until_the_fenced_pods_are_dead(
        string address, bool isAbsent, string? chosen, int clockJump, int waitedSeconds)
    {
        if (isAbsent) await AnnounceAsync();
        var at = Storage.Local;
        // The node is lost in a second without other writes.
        Stamp lost = at.Stamp with { Wall = new WallTime(at.Stamp.Wall.Ticks + TimeSpan.TicksPerSecond) };
        Time since = Time.From(new DateTimeOffset(lost.Wall.Ticks, TimeSpan.Zero));
        var silent = new NodeCondition { Type = NodeConditionType.Ready, Status = ConditionStatus.Unknown, LastTransitionTime = since };
        StringMap notes = chosen is null ? Node.Metadata.Annotations : Node.Metadata.Annotations.With(NodeDispute.ChoiceAnnotation, chosen);
        Node node = Node with { Status = Node.Status with { Conditions = [silent] } };
        node = node with { Metadata = node.Metadata with { Annotations = notes } };
        var claim = new SessionRequest(_uid, "b/disk") { Address = address };
        var fence = new ClaimFence();
        Stamp After(int seconds) => new(
            lost.Log + TimeSpan.FromSeconds(seconds), new WallTime(lost.Wall.Ticks + (seconds + clockJump) * TimeSpan.TicksPerSecond));

        Assert.Equal(waitedSeconds, Enumerable.Range(0, 400).First(seconds => fence.IsClear(node, claim, at, After(seconds))));

        // A machine that asks only after that time does not wait as long again.
        var late = new ClaimFence();
        int lateWait = Enumerable.Range(0, 400).First(seconds => late.IsClear(node, claim, at, After(400 + seconds)));
        if (clockJump >= 0) Assert.InRange(lateWait, 0, FenceRule.KillBudgetSeconds + 1);
    }

    [Fact]
    public void Machines_share_no_connections()
    {
        string name = new('n', 60);
        DroneAddress[] drones = [new(name + "1", Original, 1), new(name + "2", Original, 1), new(name + "1", Copy, 1)];

        Assert.Distinct(drones.Select(DroneDialer.PoolOf));
    }

    [Fact]
    public Task Request_with_a_malformed_address_is_refused() => AskAsync("b", "no address", false, HttpStatusCode.BadRequest);

    [Fact]
    public async Task Absence_ends_after_three_silent_calls_in_a_row()
    {
        // A port that is bound and does not listen refuses connections, like that of a stopped drone.
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Parse(Original), 0));
        int port = ((IPEndPoint)closed.LocalEndPoint!).Port;
        await AnnounceAsync();
        await api.PatchAsync(NodePath + "/status", $$$"""
            {"status":{"daemonEndpoints":{"kubeletEndpoint":{"Port":{{{port}}} }},"conditions":[{"type":"Ready","status":"Unknown"}]}}
            """);
        await Poll.UntilAsync(() => AbsenceWatch.AnswersAsync(DroneAddress.Of(Node)!, default), "a refusal counts as an answer");
        var answers = new Queue<bool>([false, false, true, false, false, false]);
        var store = new StoreClient(api.Queen, api.Limits, api.Time);
        var watch = new AbsenceWatch(api.Queen, Storage, store, (_, _) => Task.FromResult(answers.Dequeue()), api.Time);

        while (answers.Count > 0) await watch.CallAsync([Assert.Single(watch.FindAbsent(Storage.Local))], LocalQueen.Term, default);

        Assert.Null(NodeAbsence.HonouredUntil(Node));
    }

    [Fact]
    public async Task Renewal_names_the_revision_of_the_settings_and_whether_an_upgrade_runs()
    {
        await api.PatchAsync(ClusterSettings.Route, """{"maxPods":"77"}""");

        JsonNode answer = await ApiFixture.SendAsync(
            _drone, HttpMethod.Post, $"/hive/v1/drones/{_name}/renew", $$"""{"lease":"{{_lease}}"}""");

        Assert.Equal(Storage.Local.Get(StoredSettings.Key)!.ModRevision.Value, (long?)answer["settingsRevision"]);
        Assert.False((bool?)answer["isUpgradeWanted"]);
    }

    private void EndSession() => api.Queen.Advance(TimeSpan.FromSeconds(5));

    private Task<JsonNode> AnnounceAsync() =>
        AnnotateAsync(NodeAbsence.Annotation, NodeObservations.TimeOf(Storage.Local).AddSeconds(NodeAbsence.Seconds).ToString());

    private Task<JsonNode> AnnotateAsync(string key, string value) =>
        api.PatchAsync(NodePath, $$$"""{"metadata":{"annotations":{"{{{key}}}":"{{{value}}}"} }}""");

    private async Task DisputeAsync(string boot, string address)
    {
        Assert.Equal(Waits, await RefusedAsync(boot, address));
        Assert.NotEqual(0, await RenewAsync());
        Assert.Equal(NodeDispute.Type, await RefusedAsync(boot, address));
    }

    private async Task<int> RenewAsync() => (int)(await ApiFixture.SendAsync(
        _drone, HttpMethod.Post, $"/hive/v1/drones/{_name}/renew", $$"""{"lease":"{{_lease}}"}"""))["ttlSeconds"]!;

    private async Task GrantedAsync(string boot, string address) =>
        _lease = (string)(await AskAsync(boot, address, false, HttpStatusCode.OK))["lease"]!;

    private async Task<string?> RefusedAsync(string boot, string address, bool wasRefused = false) =>
        (string?)(await AskAsync(boot, address, wasRefused, HttpStatusCode.Conflict))["reason"];

    private Task<JsonNode> AskAsync(string boot, string address, bool wasRefused, HttpStatusCode expected)
    {
        var body = new JsonObject { ["nodeUid"] = _uid, ["bootId"] = boot + "/disk", ["address"] = address, ["wasRefused"] = wasRefused };
        (body["hardware"], body["isOnOtherHardware"]) = (_hardware, _isOnOtherHardware);
        return ApiFixture.SendAsync(_drone, HttpMethod.Post, $"/hive/v1/drones/{_name}/session", body.ToJsonString(), expected);
    }
}
