using Hive.Api.Authorization;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Queues;
using Xunit;

namespace Hive.Api.Tests;

public sealed class LaneTests
{
    [Fact]
    public async Task Another_tenant_passes_a_long_queue()
    {
        var lane = new Lane(1, 1);
        Turn first = await TakeAsync(lane, "busy");
        Task<Turn>[] queued = [TakeAsync(lane, "busy"), TakeAsync(lane, "busy")];
        Task<Turn> other = TakeAsync(lane, "other");
        Assert.False(other.IsCompleted);

        first.Dispose();

        using (await other) Assert.DoesNotContain(queued, turn => turn.IsCompleted);
        foreach (Task<Turn> turn in queued) (await turn).Dispose();
    }

    [Fact]
    public async Task Unsent_answer_delays_only_its_tenant()
    {
        var lane = new Lane(4, 2);
        using Turn heavy = await TakeAsync(lane, "slow", weight: 100);
        Task<Turn> own = TakeAsync(lane, "slow"), other = TakeAsync(lane, "other");
        Assert.False(other.IsCompleted);

        heavy.EndWork();

        using (await other) Assert.False(own.IsCompleted);
    }

    [Fact]
    public async Task Request_that_leaves_the_queue_keeps_no_share()
    {
        var lane = new Lane(1, 1);
        using var leaving = new CancellationTokenSource();
        Turn first = await TakeAsync(lane, "a");
        Task<Turn> left = lane.TakeAsync("b", 1, leaving.Token).AsTask(), next = TakeAsync(lane, "b");

        await leaving.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left);
        first.Dispose();
        (await next).Dispose();
    }

    [Fact]
    public async Task Each_cost_class_has_a_turn_that_users_cannot_take()
    {
        var lanes = new Lanes(new ApiLimits { QuestionsAtOnce = 1 });
        foreach (RouteCost cost in Routes.All.Select(route => route.Cost).Except([RouteCost.Plain]))
        {
            using Turn user = await TakeAsync(lanes.Of(cost, isAdministrator: false), "a");

            Assert.False(TakeAsync(lanes.Of(cost, isAdministrator: false), "b").IsCompleted);
            Assert.True(TakeAsync(lanes.Of(cost, isAdministrator: true), "c").IsCompletedSuccessfully);
        }
    }

    [Fact]
    public void Tenant_gets_one_large_body_and_leaves_room_for_others()
    {
        var bodies = new BodyBudget(new ApiLimits { BodiesBytes = 80 });

        Assert.True(bodies.TryGrow("a", 0, 10) && bodies.TryGrow("a", 10, 30));
        Assert.False(bodies.TryGrow("a", 0, 1));
        Assert.True(bodies.TryGrow("b", 0, 30));
        Assert.False(bodies.TryGrow("c", 0, 30));
        bodies.Release("a", 30);
        Assert.True(bodies.TryGrow("c", 0, 30));
    }

    private static Task<Turn> TakeAsync(Lane lane, string tenant, long weight = 1) =>
        lane.TakeAsync(tenant, weight, CancellationToken.None).AsTask().WaitAsync(Poll.Limit);
}
