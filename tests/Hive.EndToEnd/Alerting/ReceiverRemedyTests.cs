using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Alerting;

/// <summary>The advice of <c>hive why</c> about receivers of alerts.</summary>
public sealed class ReceiverRemedyTests
{
    private const string Broken = "500 Internal Server Error", Working = "200 OK", Trouble = "gets no alerts";

    [Fact]
    public async Task Accepted_test_message_ends_the_trouble_of_a_repaired_receiver()
    {
        await using var hook = new Hook(Broken);
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        (await cluster.HiveAsync("alert", "add", "heartbeat", hook.Url)).Must();
        string command = PrintedCommand.Find(await cluster.UntilAdvisedAsync("receiver-fails"), "hive alert test");
        Assert.NotEqual(0, (await PrintedCommand.TryAsync(cluster, command)).ExitCode);
        Assert.Contains(Trouble, await WhyAsync(cluster), StringComparison.Ordinal);

        hook.Status = Working;
        int calls = hook.Requests.Length;
        await PrintedCommand.RunAsync(cluster, command);

        // This does not wait, because the leader's next heartbeat would end the trouble too.
        Assert.DoesNotContain(Trouble, await WhyAsync(cluster), StringComparison.Ordinal);
        await Poll.UntilAsync(() => hook.Requests.Length > calls + 1, "the heartbeats go on");
        Assert.DoesNotContain(Trouble, await WhyAsync(cluster), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Test_message_finds_a_broken_receiver_without_a_recorded_failure_and_arrives_after_the_repair()
    {
        await using var hook = new Hook(Broken);
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        (await cluster.HiveAsync("alert", "add", "webhook", hook.Url)).Must();
        string note = (await cluster.HiveAsync("why", "receiver/webhook")).Output;
        Assert.Contains("No failure is recorded", note, StringComparison.Ordinal);
        string command = PrintedCommand.Find(note, "hive alert test");

        ToolResult broken = await PrintedCommand.TryAsync(cluster, command);
        hook.Status = Working;
        ToolResult repaired = await PrintedCommand.RunAsync(cluster, command);

        Assert.Matches("exit code 1\nwebhook: FAILED: .*500", broken.All);
        Assert.Equal("webhook: accepted\n", repaired.Output);
        await Poll.UntilAsync(() => hook.Alerts.Count(alert => $"{alert["rule"]}" == "test") == 2, "both messages have arrived");
    }

    private static async Task<string> WhyAsync(TestCluster cluster) => (await cluster.HiveAsync("why", "receiver/heartbeat")).Output;
}
