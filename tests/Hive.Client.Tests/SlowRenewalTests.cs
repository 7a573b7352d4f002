using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Xunit;

namespace Hive.Client.Tests;

public sealed class SlowRenewalTests : IDisposable
{
    private static readonly Uri[] Queens = [new("https://one"), new("https://two")];
    private readonly HeldNetwork _network = new();
    private readonly HeldClock _clock = new();
    private readonly KubernetesClient _client;

    public SlowRenewalTests() => _client = new KubernetesClient(new QueenPool(Queens, _network, clock: _clock));

    public void Dispose()
    {
        _client.Dispose();
        _network.Dispose();
    }

    [Fact]
    public async Task Late_answer_of_the_first_queen_counts()
    {
        await RenewAsync(answering: "one");

        Assert.Equal(Queens[0], _client.Pool.Preferred);
    }

    [Fact]
    public async Task Session_stays_if_its_queen_answers_just_after_another()
    {
        await RenewAsync(answering: "two");

        await _network.AnswerAsync("one");

        Assert.Equal(Queens[0], _client.Pool.Preferred);
    }

    [Fact]
    public async Task Session_moves_if_only_another_queen_answers()
    {
        await RenewAsync(answering: "two");

        Assert.True(_clock.Fire());

        await Poll.UntilAsync(() => _client.Pool.Preferred == Queens[1], "the move");
    }

    private async Task RenewAsync(string answering)
    {
        Task<ApiAnswer> renewal = Task.Run(() => _client.RenewAsync("/renew", new JsonObject(), Poll.Limit, default));
        await Poll.UntilAsync(_clock.Fire, "the head start ends");
        await Poll.UntilAsync(() => _network.Requests.Count == 2, "both queens are asked");
        await _network.AnswerAsync(answering);
        Assert.True((await renewal.WaitAsync(Poll.Limit)).Ok);
    }

    private sealed class HeldNetwork : HttpMessageHandler
    {
        public ConcurrentDictionary<string, TaskCompletionSource<HttpResponseMessage>> Requests { get; } = new();

        public Task AnswerAsync(string queen) => Task.Run(() => Requests[queen].SetResult(new HttpResponseMessage()));

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Requests.GetOrAdd(request.RequestUri!.Host, _ => new()).Task.WaitAsync(cancellationToken);
    }

    /// <summary>Its timers end only on request.</summary>
    private sealed class HeldClock : TimeProvider
    {
        private ITimer? _newest;

        public bool Fire() => _newest?.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan) == true;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            _newest = base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
