using System.Globalization;
using Hive.Drone.Tests.Support;
using Hive.EndToEnd.Kubelet;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers.Kubelet;

/// <summary>Runs the same pods on a kubelet and on a drone. The kubelet runs only the pods whose answers are not kept.</summary>
public sealed class NodeComparisonTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly string Results = Path.Combine(Tool.Repository, "artifacts", "kubelet-comparison");

    private PodCase[] _cases = [];
    private Answers _kubelet = null!;

    public async Task InitializeAsync()
    {
        int count = int.Parse(Setting("HIVE_PEER_CASES") ?? "300", CultureInfo.InvariantCulture);
        PodCase[] seeded = SeededPods.Of(Seeds.Number, count);
        string kept = Path.Combine(Results, $"kubelet-{Seeds.Number}-{count}.txt");
        string[] prefixes = (Setting("HIVE_PEER_PODS") ?? "").Split(',');
        bool IsChosen(PodCase one) => prefixes.Any(prefix => one.Name.StartsWith(prefix, StringComparison.Ordinal));
        _cases = [.. PodCase.Written.Concat(seeded).Where(IsChosen)];
        Assert.NotEmpty(_cases);

        _kubelet = Answers.Read(Answers.Recording).With(Answers.Read(kept));
        PodCase[] unknown = [.. _cases.Where(one => !_kubelet.Has(one))];
        if (unknown.Length == 0) return;
        _kubelet = _kubelet.With(await KubeletJudge.AskAsync(unknown));
        _kubelet.Write(Answers.Recording, PodCase.Written);
        _kubelet.Write(kept, seeded);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public void Kubelet_takes_every_pod_and_step() => Assert.DoesNotContain(
        _cases.SelectMany(one => _kubelet.Lines[one.Key]), line => line.Split(':')[0] is "refused" or "failed");

    [Fact]
    public Task Process_runtime_differs_only_as_listed() => CompareAsync("process", socket: null);

    [Fact]
    public async Task Containerd_differs_only_as_listed()
    {
        var engine = new ContainerdEngine();
        try
        {
            await engine.InitializeAsync();
            await CompareAsync(engine.Runtime, engine.Socket);
        }
        finally
        {
            await engine.DisposeAsync();
        }
    }

    private static string? Setting(string name) => Environment.GetEnvironmentVariable(name);

    private async Task CompareAsync(string runtime, string? socket)
    {
        Answers drone = await ComparedNode.RunOnHiveAsync(Setting("HIVE_PEER_PROGRAM") ?? Tool.Hive, socket, _cases, _kubelet, Patience);
        drone.Write(Path.Combine(Results, $"{runtime}.txt"), _cases);
        string differences = _kubelet.Compare(_cases, drone);
        Assert.True(differences.Length == 0, differences);
    }
}
