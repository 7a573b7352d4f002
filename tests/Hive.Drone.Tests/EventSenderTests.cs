using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Platform.Loops;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class EventSenderTests
{
    [Fact]
    public async Task Events_of_the_same_second_are_listed_in_order()
    {
        var queens = new QueensInMemory();
        var sender = new EventSender(queens, "n1", new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(56)));
        var pod = new DesiredPod(new PodUid("u1"), TestPods.Web("p"), new Revision(1));
        string[] reasons = ["Pulling", "Pulled", "Created", "Started", "Killing"];
        foreach (string reason in reasons) sender.Send(new PodEvent(pod, false, reason, reason));
        using var stop = new CancellationTokenSource();
        Task sending = sender.RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        await Poll.UntilAsync(() => queens.Events.Count >= reasons.Length, "all events");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        // The API lists events by name.
        Assert.Equal(reasons, queens.Events.OrderBy(e => e.Name, StringComparer.Ordinal).Select(e => e.Reason));
    }
}
