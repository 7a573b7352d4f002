using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>A Docker engine that cannot see some folders of the machine, as a snap.</summary>
public sealed class ConfinedDocker : IAsyncLifetime
{
    public DockerEngine Engine { get; } = new() { HiddenFolder = Directory.CreateTempSubdirectory("hive-hidden-").FullName };

    public string NewHiddenPath() => Path.Combine(Engine.HiddenFolder!, Path.GetRandomFileName());

    public Task InitializeAsync() => Engine.InitializeAsync();

    public async Task DisposeAsync()
    {
        await Engine.DisposeAsync();
        Directory.Delete(Engine.HiddenFolder!, recursive: true);
    }
}

public sealed class TrialPodTests(ConfinedDocker docker) : IClassFixture<ConfinedDocker>
{
    private const string Remedy = "The engine must see the drone's folder";

    [Fact]
    public async Task Engine_that_runs_the_trial_is_taken_and_keeps_nothing_of_it()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync("auto", docker.Engine.Socket);

        await drone.UntilAsync("the drone is ready", () => drone.Daemon.IsReady);
        Assert.Equal("docker", drone.Daemon.RuntimeName);
        Assert.Empty(await docker.Engine.RunningOfAsync("hive-trial", "POD"));
    }

    [Fact]
    public async Task Engine_that_cannot_see_the_folder_is_passed_over()
    {
        await using DroneUnderTest drone =
            await DroneUnderTest.StartAsync("auto", docker.Engine.Socket, dataFolder: docker.NewHiddenPath());

        Assert.Equal("process", drone.Daemon.RuntimeName);
        Assert.Contains(drone.Log.Lines, line => line.Text.Contains(Remedy, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Node_is_not_ready_until_its_engine_sees_the_folder()
    {
        string hidden = Directory.CreateDirectory(docker.NewHiddenPath()).FullName, seen = docker.Engine.Socket + ".data";
        string link = File.CreateSymbolicLink(docker.Engine.Socket + ".link", hidden).FullName;
        await using DroneUnderTest drone =
            await DroneUnderTest.StartAsync("docker", docker.Engine.Socket, dataFolder: link);
        await UntilNotReadyAsync(drone, Remedy);

        Directory.Move(hidden, seen);
        File.CreateSymbolicLink(hidden, seen);
        MountFolder.Run("sh", "-c", "ln -sfn \"$0\" \"$1\"", seen, link);

        await drone.UntilAsync("the node is ready", () => drone.Queens.Node?.Status.Conditions[0].Status == "True");
    }

    [Fact]
    public async Task Folder_that_forbids_programs_is_named()
    {
        using var disk = new MountFolder();
        MountFolder.Run("mount", "-o", "remount,noexec", disk[""]);

        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: disk["data"]);

        await UntilNotReadyAsync(drone, "is mounted with noexec");
    }

    [Fact]
    public async Task Forecast_runs_the_same_trial()
    {
        var place = new RuntimePlace(RuntimeChoice.Docker, docker.NewHiddenPath(), docker.Engine.Socket, "", HasPodNetwork: true);

        RuntimeForecast forecast = await RuntimeForecast.MakeAsync(place, docker.NewHiddenPath(), default);

        Assert.Contains(Remedy, forecast.Problem, StringComparison.Ordinal);
    }

    private static Task UntilNotReadyAsync(DroneUnderTest drone, string cause) => drone.UntilAsync($"the node says: {cause}", () =>
        drone.Queens.Node?.Status.Conditions is [{ Type: "Ready", Status: "False" } ready, ..]
        && ready.Message.Contains(cause, StringComparison.Ordinal));
}
