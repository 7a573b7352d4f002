using System.Text;
using System.Threading.Channels;
using Hive.Queen.Shell;
using Hive.Store;
using Xunit;
using static Hive.Queen.Tests.LocalCluster;

namespace Hive.Queen.Tests;

public sealed class SpaceGuardTests
{
    [Fact]
    public async Task Commands_that_wait_for_memory_are_not_overtaken()
    {
        await using LocalCluster cluster = await StartAsync(1);
        // Only one such command may be in progress.
        string value = new('x', 200_000);
        var options = new QueenOptions { Disk = cluster.DiskOf(1), Cluster = new ClusterId(1), Self = new MemberId(1), Quota = 2 << 20 };
        var sent = Channel.CreateUnbounded<(string Key, TaskCompletionSource<ProposalResult> Answer)>();
        var guard = new SpaceGuard(options, new KeyValueStore(), () => [], () => 0, (command, _, _) =>
        {
            var answer = new TaskCompletionSource<ProposalResult>();
            sent.Writer.TryWrite((Encoding.UTF8.GetString(((PutOperation)((MutateCommand)command).Operation).Key.Span), answer));
            return new ValueTask<ProposalResult>(answer.Task);
        });
        List<Task> proposals = [.. Enumerable.Range(0, 5).Select(Propose)];

        for (int next = 0; next < 10; next++)
        {
            var (key, answer) = await sent.Reader.ReadAsync().AsTask().WaitAsync(Poll.Limit);
            Assert.Equal($"{next}", key);
            answer.SetResult(new ProposalResult(QueenCode.Ok, null));
            await proposals[next];
            if (proposals.Count < 10) proposals.Add(Propose(proposals.Count));
        }

        Task Propose(int number) => guard.ProposeAsync(Put($"{number}", value), isBrief: false, CancellationToken.None).AsTask();
    }
}
