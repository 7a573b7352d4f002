using System.Net;
using System.Net.Sockets;
using Hive.Context;
using Hive.Installation.Upgrading;
using Hive.Objects;
using Hive.TestKit;
using Hive.Upgrades;
using Xunit;

namespace Hive.Tests.Operations;

public sealed class ServingTrialTests
{
    private static readonly CheckId Site = new("https", "shop", "shop.test", "1");
    private readonly Dictionary<CheckId, CheckResult> _results = new() { [Site] = CheckResult.Passed };
    private readonly ServingTrial _trial;
    private bool _hasQueens = true;

    public ServingTrialTests() => _trial = new ServingTrial(_ => _hasQueens
        ? Task.FromResult(_results.Select(pair => new ServingCheck(pair.Key, _ => Task.FromResult(pair.Value))).ToList())
        : throw new UpgradeException("no queen"));

    [Fact]
    public async Task Lost_host_is_named_though_another_namespace_has_thousands()
    {
        for (int host = 0; host < 5000; host++) _results[new("https", "noisy", $"{host}")] = CheckResult.Passed;
        CheckId last = Site with { Namespace = "last" };
        _results[last] = CheckResult.Passed;

        string? loss = await CompareAsync(() => _results[last] = new("refused"));

        Assert.Equal("it fails 1 of the 200 checks that it passed before: https/last/shop.test (refused)", loss);
    }

    [Fact]
    public async Task Host_that_failed_before_does_not_count()
    {
        _results[Site] = new("refused");
        Assert.Null(await CompareAsync(() => { }));
    }

    [Fact]
    public async Task Host_that_a_user_changes_meanwhile_does_not_count() => Assert.Null(await CompareAsync(() =>
    {
        _results.Remove(Site);
        _results[Site with { Version = "2" }] = new("404");
    }));

    [Fact]
    public async Task Application_that_ends_meanwhile_does_not_count() =>
        Assert.Null(await CompareAsync(() => _results[Site] = new("503", IsOfApplication: true)));

    [Theory]
    [InlineData("namespace/shop", true)]
    [InlineData("https/shop/shop.test", true)]
    [InlineData("namespace/other", false)]
    public async Task Administrator_can_ignore_a_check(string ignored, bool passes) =>
        Assert.Equal(passes, await CompareAsync(() => _results[Site] = new("refused"), ignored) is null);

    [Fact]
    public async Task Missing_list_is_no_success() => Assert.Equal("no queen", await CompareAsync(() => _hasQueens = false));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Refused_Service_is_the_fault_of_the_program_only_if_its_pod_listens(bool listens)
    {
        await using var pod = MockServer.Tcp();
        int closed = FreePorts.Take(1)[0];
        var service = new Service
        {
            Metadata = new() { Name = "web" },
            Spec = new() { ClusterIP = $"{IPAddress.Loopback}", Ports = [new() { Port = closed }] },
        };
        var slice = new EndpointSlice
        {
            Metadata = new() { Labels = StringMap.Of(("kubernetes.io/service-name", "web")) },
            Ports = [new() { Port = listens ? pod.Port : closed }],
            Endpoints = [new() { Addresses = [$"{IPAddress.Loopback}"] }],
        };

        CheckResult result = await Assert.Single(new ServiceChecks([service], [slice]).OfPorts()).RunAsync(default);

        Assert.Equal(new CheckResult("Connection refused", IsOfApplication: !listens), result);
    }

    [Theory]
    [InlineData(0, SocketError.Success)]
    [InlineData(4, SocketError.Success)]
    [InlineData(2, SocketError.ConnectionRefused)]
    public async Task Silent_pods_do_not_hide_the_pod_that_answers(int silentPods, SocketError answer)
    {
        int calls = 0;
        async Task<SocketError> ConnectAsync(CancellationToken stop)
        {
            if (calls++ < silentPods) await new TaskCompletionSource().Task.WaitAsync(stop);
            return answer;
        }

        SocketError result = await ServiceChecks.RedialAsync(ConnectAsync, default).WaitAsync(Poll.Limit);

        Assert.Equal(answer, result);
        Assert.Equal(silentPods + 1, calls);
    }

    [Theory]
    [InlineData("True", false)]
    [InlineData("False", true)]
    public async Task Service_without_endpoints_is_excused_only_without_a_ready_pod(string ready, bool isExcused)
    {
        StringMap labels = StringMap.Of(("app", "web"));
        var service = new Service { Metadata = new() { Name = "web" }, Spec = new() { Selector = labels, Ports = [new() { Port = 80 }] } };
        var pod = new Pod
        {
            Metadata = new() { Labels = labels },
            Status = new() { Conditions = [new() { Type = "Ready", Status = ready }] },
        };
        var checks = new ServiceChecks([service], []) { Pods = [pod] };

        Assert.Equal(isExcused, await checks.IsDownAsync("", new() { Name = "web", Port = new() { Number = 80 } }, default));
    }

    [Theory]
    [InlineData("True True False", true)]
    [InlineData("True False False", false)]
    public void Most_pods_that_were_ready_must_stay_ready(string states, bool passes)
    {
        IEnumerable<Pod> pods = states.Split(' ').Select(state => new Pod
        {
            Metadata = new() { Uid = "old" },
            Status = new() { Conditions = [new() { Type = "Ready", Status = state }] },
        });

        Assert.Equal(passes, MachineChecks.CompareReadiness(new HashSet<string> { "old" }, pods).Problem is null);
    }

    private async Task<string?> CompareAsync(Action meanwhile, params string[] ignored)
    {
        await _trial.TakeBaselineAsync(ignored, default);
        meanwhile();
        _trial.BeginPass();
        return await _trial.FindLossAsync(default);
    }
}
