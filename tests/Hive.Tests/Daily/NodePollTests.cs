using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Commands.Images;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Tests.Daily;

/// <summary>Which nodes a push waits for.</summary>
public sealed class NodePollTests
{
    private static readonly ApiAnswer Success = new(200, null, Fate.Answered, "");

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<ApiAnswer> _late = new();

    [Fact]
    public async Task A_hanging_node_is_left_out()
    {
        var poll = NodePoll.AskAllAsync(["late", "quick"], AskAsync, _time, default);

        _time.Advance(NodePoll.LongestLag);

        Assert.Equal(["quick"], (await poll).Keys);
    }

    [Fact]
    public async Task Equally_slow_nodes_are_awaited()
    {
        var poll = NodePoll.AskAllAsync(["late", "late too"], AskAsync, _time, default);

        _time.Advance(NodePoll.LongestLag * 2);
        _late.SetResult(Success);

        Assert.Equal(2, (await poll).Count);
    }

    private Task<ApiAnswer> AskAsync(string node, CancellationToken stop) =>
        node == "quick" ? Task.FromResult(Success) : _late.Task.WaitAsync(stop);
}
