using Hive.Api.Limits;
using Hive.Api.Queues;
using Xunit;

namespace Hive.Api.Tests;

public sealed class PriorityLevelTests
{
    private static readonly ApiLimits Limits = new() { QueueTimeout = TimeSpan.FromMilliseconds(50) };
    private readonly PriorityLevel _level = new(new LevelShare("test", Requests: 8, Streams: 8), new ApiLimits(), TimeProvider.System);

    [Fact]
    public async Task Caller_can_use_a_quarter_of_the_slots_and_queue_as_many_requests()
    {
        ValueTask<RequestPlace?>[] greedy = [.. Enumerable.Range(0, 5).Select(_ => _level.EnterAsync("greedy", default))];
        Assert.Equal([true, true, false, false, true], greedy.Select(entry => entry.IsCompleted));
        Assert.Null(await greedy[4]);
        Assert.True(_level.EnterAsync("other", default).IsCompleted);
        (await greedy[0])!.Dispose();
        Assert.NotNull(await greedy[2]);
        Assert.False(greedy[3].IsCompleted);
    }

    [Fact]
    public async Task Free_slots_go_to_the_waiting_callers_in_turn()
    {
        var held = new List<RequestPlace?>();
        foreach (string caller in (string[])["a", "b", "c", "d"])
        {
            for (int i = 0; i < 2; i++) held.Add(await _level.EnterAsync(caller, default));
        }
        ValueTask<RequestPlace?> first = _level.EnterAsync("e", default), second = _level.EnterAsync("e", default),
            other = _level.EnterAsync("f", default);
        held[0]!.Dispose();
        Assert.NotNull(await first);
        held[1]!.Dispose();
        Assert.NotNull(await other);
        Assert.False(second.IsCompleted);
    }

    [Fact]
    public async Task Request_that_waits_too_long_is_rejected_and_frees_its_place_in_the_queue()
    {
        var level = new PriorityLevel(new LevelShare("test", Requests: 1, Streams: 1), Limits, TimeProvider.System);
        RequestPlace held = (await level.EnterAsync("a", default))!;
        Assert.Null(await level.EnterAsync("b", default));
        held.Dispose();
        Assert.NotNull(await level.EnterAsync("b", default));
    }

    [Fact]
    public async Task Stream_frees_its_request_slot()
    {
        for (int i = 0; i < 2; i++) Assert.True((await _level.EnterAsync("a", default))!.TryBecomeStream());
        Assert.False((await _level.EnterAsync("a", default))!.TryBecomeStream());
        Assert.True((await _level.EnterAsync("b", default))!.TryBecomeStream());
    }
}
