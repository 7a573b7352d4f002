using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Drone.Contracts;
using Hive.Drone.Session;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests;

/// <summary>A machine runs again after the queens have given its pods to other nodes.</summary>
public sealed class RemovedNodeTests
{
    private static readonly MachineIdentity Machine = new("boot/folder", "10.0.0.1", "hardware");
    private static readonly SessionInput.LeaseSeen Granted = new(IsGranted: true, IsRenewed: false, Deadline: null, HostTime.Zero);

    [Fact]
    public async Task Removed_drone_stops_its_pods_and_keeps_their_files_until_it_has_joined_again()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Shell("db", "trap 'echo stopped; exit' TERM; echo trapped; while true; do sleep 0.05; done"));
        await drone.LogAsync("db/main", 1);
        await drone.StopAsync();

        drone.Queens.SessionFate = LinkFate.Removed;
        await drone.StartAgainAsync();

        await drone.LogAsync("db/main", 2);
        await drone.StopAsync();
        drone.Queens.SessionFate = LinkFate.Ok;
        Assert.Contains(drone.Log.Lines, line => line.Text.Contains("To join again, run `hive token create`", StringComparison.Ordinal));
        Assert.True(File.Exists(Path.Combine(drone.Directory, "removed")));
        await drone.StartAgainAsync();
        await drone.UntilAsync("the pod runs again", () => Of(drone, "db") is { RestartCount: 1, Ready: true });
        Assert.False(File.Exists(Path.Combine(drone.Directory, "removed")));
    }

    [Fact]
    public void Removed_machine_stays_idle_after_a_boot_without_queens()
    {
        var session = new NodeSession(Machine, Removed().Record);

        for (int tick = 0; tick < 1000; tick++) session.Step(new SessionInput.Tick());

        Assert.True(session.View is { State: SessionState.Removed, Standing: NameStanding.Refused, AnnouncesAbsence: false });
    }

    [Fact]
    public void Machine_that_has_joined_again_acts_only_when_the_queens_have_confirmed_its_pods()
    {
        NodeSession session = Removed();
        session.Step(Granted with { ArePodsConfirmed = true });
        Assert.NotNull(session.NextRequest());
        session.Step(new SessionInput.Answered("uid", LinkFate.Ok));
        session.Step(Granted);
        Assert.Equal(NameStanding.Refused, session.View.Standing);

        session.Step(Granted with { ArePodsConfirmed = true });

        Assert.Equal(NameStanding.Acting, session.View.Standing);
        Assert.False(session.Record.IsRemoved);
    }

    [Fact]
    public void Booted_machine_with_a_session_waits_for_the_list_of_its_pods()
    {
        var session = new NodeSession(Machine, default);
        session.Step(Granted with { IsGranted = false, LacksList = true });
        session.Step(new SessionInput.Answered("uid", LinkFate.Ok));
        Assert.Equal(NameStanding.Asking, session.View.Standing);

        session.Step(Granted);

        Assert.Equal(NameStanding.Acting, session.View.Standing);
    }

    [Fact]
    public async Task Silent_queen_does_not_keep_the_news_of_the_removal_from_a_drone()
    {
        using var queens = new SilentAndRefusingQueens();
        var pool = new QueenPool([new Uri("https://silent.test"), new Uri("https://refusing.test")], queens);
        await using var link = new HttpQueenLink(new KubernetesClient(pool), TimeProvider.System);

        var answer = await link.FindOwnNodeAsync("n1", CancellationToken.None).WaitAsync(Poll.Limit);

        Assert.Equal(LinkFate.Removed, answer.Fate);
    }

    [Fact]
    public void Other_refusal_of_a_certificate_is_no_removal() =>
        Assert.Equal(LinkFate.Refused, HttpQueenLink.FateOf(401, "Unauthorized", "Unauthorized"));

    private static NodeSession Removed()
    {
        var session = new NodeSession(Machine, default);
        session.Step(new SessionInput.NodeFound("uid"));
        session.Step(new SessionInput.Removed());
        return session;
    }

    private sealed class SilentAndRefusingQueens : HttpMessageHandler
    {
        /// <summary>The words of queens since the first release that removes nodes.</summary>
        private const string Refusal = "Unauthorized: node n1 was removed from the cluster at 2026-01-01 00:00:00Z";

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.Host == "silent.test") await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            var status = new JsonObject { ["reason"] = "Unauthorized", ["message"] = Refusal };
            return new HttpResponseMessage(HttpStatusCode.Unauthorized) { Content = new StringContent(status.ToJsonString()) };
        }
    }
}
