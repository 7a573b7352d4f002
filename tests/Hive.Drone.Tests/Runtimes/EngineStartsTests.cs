using Hive.Drone.Contracts;
using Hive.Drone.Runtimes;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>Containers are started while the engine is asked for the running ones.</summary>
public sealed class EngineStartsTests
{
    private readonly List<string> _killed = [];
    private readonly EngineStarts _starts;

    public EngineStartsTests() => _starts = new EngineStarts(ids => _killed.AddRange(ids));

    [Fact]
    public void Container_is_kept_if_its_start_ended_after_the_engine_was_queried()
    {
        _starts.Begin("web", null);
        long asked = _starts.Mark();
        _starts.End("web", isKnown: true);
        _starts.KillLost(["web"], asked);
        Assert.Empty(_killed);
    }

    [Fact]
    public void Container_is_kept_if_it_was_started_after_the_engine_was_queried()
    {
        long asked = _starts.Mark();
        _starts.Begin("web", null);
        _starts.End("web", isKnown: true);
        _starts.KillLost(["web"], asked);
        Assert.Empty(_killed);
    }

    [Fact]
    public void Container_that_is_being_started_is_kept()
    {
        _starts.Begin("web", null);
        _starts.KillLost(["web"], _starts.Mark());
        Assert.Empty(_killed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Container_is_killed_if_the_engine_reports_it_as_stopped_after_its_start(bool isKnown)
    {
        _starts.Begin("web", null);
        _starts.End("web", isKnown);
        _starts.KillLost(["web"], _starts.Mark());
        Assert.Equal(["web"], _killed);
    }

    [Fact]
    public void Container_that_was_restarted_meanwhile_is_kept()
    {
        _starts.Begin("web", null);
        _starts.End("web", isKnown: true);
        long asked = _starts.Mark();
        _starts.Begin("web", null);
        _starts.KillLost(["web"], asked);
        Assert.Empty(_killed);
    }

    [Fact]
    public void Start_that_the_engine_continues_after_its_timeout_is_still_killed()
    {
        _starts.Begin("unique", new HostTime(10));
        _starts.End("unique", isKnown: false);
        _starts.KillLost([], _starts.Mark(), starting: ["unique"]);
        _starts.KillOverdue(new HostTime(10));
        Assert.Equal(["unique"], _killed);
    }

    [Fact]
    public void Start_with_unknown_outcome_is_killed_after_its_timeout_without_the_engine()
    {
        _starts.Begin("unique", new HostTime(10));
        _starts.End("unique", isKnown: false);
        _starts.KillOverdue(new HostTime(9));
        Assert.Empty(_killed);
        _starts.KillOverdue(new HostTime(10));
        Assert.Equal(["unique"], _killed);
    }
}
