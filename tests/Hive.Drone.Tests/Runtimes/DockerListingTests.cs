using Docker.DotNet.Models;
using Hive.Drone.Contracts;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Docker;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

public sealed class DockerListingTests
{
    private readonly Dictionary<string, string> _states = new() { ["ended"] = "exited", ["server"] = "running" };
    private readonly DockerListing _listing;
    private string[]? _lastAsked;
    private bool _isSilent;

    public DockerListingTests() => _listing = new DockerListing(AskAsync);

    [Fact]
    public async Task Ended_container_is_listed_without_a_question_about_it()
    {
        await ListAsync();
        _states["server"] = "exited";

        Assert.Equal("ended exited, server exited", await ListAsync(DockerListing.QuietListEvery));
        Assert.Equal(["server"], _lastAsked!);
    }

    [Fact]
    public async Task Quiet_engine_is_not_asked_each_second()
    {
        await ListAsync();
        _isSilent = true;

        Assert.Equal("ended exited, server running", await ListAsync(TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public async Task End_that_is_listed_after_its_event_shows_in_the_next_list()
    {
        await ListAsync();
        _listing.Touch("server");
        await ListAsync();
        _states["server"] = "exited";

        Assert.Equal("ended exited, server exited", await ListAsync(TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public async Task Running_container_that_one_list_leaves_out_is_in_the_next()
    {
        await ListAsync();
        _states.Remove("server");
        await ListAsync(DockerListing.QuietListEvery);
        _states["server"] = "running";

        Assert.Equal("ended exited, server running", await ListAsync(DockerListing.QuietListEvery));
    }

    [Fact]
    public async Task Touched_containers_appear_and_vanish_at_once()
    {
        await ListAsync();
        _states["short"] = "exited";
        _states.Remove("ended");

        _listing.Touch("short");
        _listing.Touch("ended");

        Assert.Equal("server running, short exited", await ListAsync());
    }

    [Fact]
    public async Task Change_without_an_event_shows_in_the_next_whole_list()
    {
        await ListAsync();
        _states.Remove("ended");

        Assert.Equal("server running", await ListAsync(DockerListing.WholeListEvery));
    }

    [Fact]
    public async Task Touch_before_a_failed_list_is_not_lost()
    {
        await ListAsync();
        _states["short"] = "exited";
        _listing.Touch("short");
        _isSilent = true;
        await Assert.ThrowsAsync<RuntimeUnavailableException>(() => ListAsync());
        _isSilent = false;

        Assert.Contains("short exited", await ListAsync(), StringComparison.Ordinal);
    }

    private async Task<string> ListAsync(TimeSpan after = default)
    {
        var listed = await _listing.ListAsync(default(HostTime) + after, mayHaveMissedEvents: false, CancellationToken.None);
        return string.Join(", ", listed.Select(container => $"{container.Id} {container.State}"));
    }

    private Task<IList<ContainerListResponse>> AskAsync(string[]? ids, CancellationToken cancellation)
    {
        if (_isSilent) throw new RuntimeUnavailableException("silent");
        _lastAsked = ids;
        IEnumerable<ContainerListResponse> found = _states
            .Where(pair => ids is null || ids.Contains(pair.Key))
            .Select(pair => new ContainerListResponse { ID = pair.Key, State = pair.Value, Labels = new Dictionary<string, string>() });
        return Task.FromResult<IList<ContainerListResponse>>([.. found]);
    }
}
