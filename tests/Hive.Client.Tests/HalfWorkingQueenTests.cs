using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Xunit;

namespace Hive.Client.Tests;

public sealed class HalfWorkingQueenTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);
    private static readonly Uri[] Queens = [new("https://one"), new("https://two")];

    private readonly ConcurrentQueue<string> _asked = new();

    [Fact]
    public async Task Write_is_not_sent_to_a_queen_that_hangs()
    {
        using KubernetesClient client = Checked(request => request.StartsWith("one", StringComparison.Ordinal) ? null : new());

        Assert.True((await client.CreateAsync("/pods", [], default).WaitAsync(Deadline)).Ok);
        Assert.Equal(["one/check", "two/check", "two/pods"], _asked);
    }

    [Fact]
    public async Task Read_goes_to_the_next_queen_if_its_own_begins_to_hang()
    {
        using KubernetesClient client = Checked(
            request => request.StartsWith("one", StringComparison.Ordinal) && _asked.Count > 1 ? null : new());

        Assert.True((await client.GetAsync("/pods", default).WaitAsync(Deadline)).Ok);
        Assert.Equal(["one/check", "one/pods", "one/check", "two/check", "two/pods"], _asked);
    }

    [Fact]
    public async Task Without_a_majority_only_stale_reads_succeed_and_no_write_is_sent()
    {
        using KubernetesClient client = Checked(request => request[3..] switch
        {
            "/check" => new(HttpStatusCode.ServiceUnavailable),
            "/stale" => new(),
            _ => null,
        });

        Assert.True((await client.GetAsync("/stale", default)).Ok);
        ApiAnswer[] answers =
            await Task.WhenAll(client.GetAsync("/pods", default), client.CreateAsync("/write", [], default)).WaitAsync(Deadline);

        Assert.All(answers, answer => Assert.Contains("no majority", answer.Message, StringComparison.Ordinal));
        Assert.DoesNotContain(_asked, request => request.EndsWith("/write", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Watch_and_poll_leave_their_queen_with_the_session()
    {
        using var client = new KubernetesClient(new QueenPool(Queens, new Network(_asked, request => request switch
        {
            "one/pods" => new() { Content = new StreamContent(new Pipe().Reader.AsStream()) },
            "one/renew" or "one/policies" => null,
            _ => new(),
        }), timeout: Deadline));
        Task<int> watch = client.WatchAsync("/pods", "1", default).CountAsync().AsTask();
        Task<ApiAnswer> poll = client.PollAsync("/policies", default);
        Assert.False(watch.IsCompleted || poll.IsCompleted);

        await client.RepeatAsync("/renew", new JsonObject(), TimeSpan.FromMilliseconds(1), default);

        Assert.Equal(0, await watch.WaitAsync(Deadline));
        Assert.True((await poll.WaitAsync(Deadline)).Ok);
    }

    private KubernetesClient Checked(Func<string, HttpResponseMessage?> answer) =>
        new(new QueenPool(Queens, new Network(_asked, answer), clock: new FastClock()).CheckedBy("/check"));

    private sealed class FastClock : TimeProvider
    {
        private const int Speed = 4;

        public override long GetTimestamp() => base.GetTimestamp() * Speed;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime / Speed, period);
    }

    /// <param name="answer">Null: the request hangs.</param>
    private sealed class Network(ConcurrentQueue<string> asked, Func<string, HttpResponseMessage?> answer) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string target = request.RequestUri!.Host + request.RequestUri.AbsolutePath;
            asked.Enqueue(target);
            return answer(target) is { } response
                ? Task.FromResult(response)
                : new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(cancellationToken);
        }
    }
}
