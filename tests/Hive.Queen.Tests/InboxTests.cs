using Hive.Queen.Shell;
using Xunit;

namespace Hive.Queen.Tests;

public class InboxTests
{
    /// <summary>
    /// Without the second check in <c>Release</c>, an item that was added at that moment would wait
    /// for ever. Without the lock, two threads would process items at once.
    /// </summary>
    [Fact]
    public async Task Items_are_processed_once_and_in_order_by_one_thread_at_a_time()
    {
        const int Producers = 4, Items = 5_000;
        var inbox = new Inbox<(int Producer, int Item)>();
        int[] next = new int[Producers];
        int atIt = 0;
        int taken = 0;
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Do(List<(int Producer, int Item)> items)
        {
            Assert.Equal(1, Interlocked.Increment(ref atIt));
            foreach (var (producer, item) in items) Assert.Equal(next[producer]++, item);
            Interlocked.Decrement(ref atIt);
            if (Interlocked.Add(ref taken, items.Count) == Producers * Items) all.TrySetResult();
        }

        Task owner = Task.Factory.StartNew(
            () =>
            {
                while (inbox.Take(Timeout.InfiniteTimeSpan, out var items))
                {
                    Do(items);
                    inbox.Release();
                }
            }, TaskCreationOptions.LongRunning);
        Task[] producers = [.. Enumerable.Range(0, Producers).Select(producer => Task.Run(() =>
        {
            for (int i = 0; i < Items; i++)
            {
                if (i % 3 == 0)
                {
                    Assert.True(inbox.Put((producer, i)));
                    continue;
                }
                Assert.True(inbox.Add((producer, i)));
                if (!inbox.TryTake(out var items)) continue;
                do Do(items);
                while (inbox.TryTakeMore(out items));
                inbox.Release();
            }
        }))];
        await Task.WhenAll(producers).WaitAsync(Poll.Limit);
        // The last item may have been added while another thread was active. That thread sees it when it finishes.
        inbox.Wake();
        await all.Task.WaitAsync(Poll.Limit);
        inbox.Close();
        await owner.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Exception_on_a_caller_thread_stops_the_worker()
    {
        var inbox = new Inbox<int>();
        Assert.True(inbox.Add(1));
        Assert.True(inbox.TryTake(out _));
        Task owner = Task.Factory.StartNew(() => inbox.Take(Timeout.InfiniteTimeSpan, out _), TaskCreationOptions.LongRunning);
        inbox.Break(new InvalidOperationException("broken"));
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => owner.WaitAsync(Poll.Limit));
        Assert.Equal("broken", error.Message);
        Assert.False(inbox.Add(2));
        Assert.False(inbox.TryTake(out _));
    }

    [Fact]
    public void Items_wait_until_the_worker_thread_has_started()
    {
        var inbox = new Inbox<int>(held: true);
        inbox.Add(1);
        Assert.False(inbox.TryTake(out _));
        inbox.Release();
        Assert.True(inbox.TryTake(out _));
    }

    /// <summary>Otherwise a thread that may only do brief work could get an order that was added a moment before.</summary>
    [Fact]
    public async Task Items_that_do_not_all_meet_the_condition_are_left_to_the_owner()
    {
        var inbox = new Inbox<int>();
        Task<List<int>> owner = Task.Factory.StartNew(() => inbox.Take(Timeout.InfiniteTimeSpan, out List<int> items) ? items : [],
            TaskCreationOptions.LongRunning);
        inbox.Add(9);
        Assert.False(inbox.TryTakeIfAll(item => item < 5, out _));
        Assert.Equal([9], await owner.WaitAsync(Poll.Limit));
        inbox.Release();
        inbox.Add(1);
        inbox.Add(9);
        Assert.False(inbox.TryTakeIfAll(item => item < 5, out _));
        Assert.True(inbox.Take(TimeSpan.Zero, out List<int> mixed));
        Assert.Equal([1, 9], mixed);
        inbox.Release();
        inbox.Add(2);
        Assert.True(inbox.TryTakeIfAll(item => item < 5, out List<int> taken));
        Assert.Equal([2], taken);
    }
}
