using System.IO.Pipelines;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Etcd.Messages;
using Xunit;

namespace Hive.Client.Tests;

/// <summary>Fail-over: reads are always repeated, writes only if they certainly had no effect.</summary>
public sealed class QueenPoolTests
{
    private static readonly Uri[] Queens = [new("https://one"), new("https://two"), new("https://three")];

    [Fact]
    public async Task Unreachable_queen_is_skipped_for_reads_and_writes()
    {
        var network = new Network(
            request => request.RequestUri!.Host == "one" ? throw Broken(HttpRequestError.ConnectionError) : Json("{}"));
        using var client = new KubernetesClient(new QueenPool(Queens, network));

        Assert.True((await client.GetAsync("/api/v1/pods", CancellationToken.None)).Ok);
        network.Asked.Clear();
        using var other = new KubernetesClient(new QueenPool(Queens, network));
        Assert.True((await other.CreateAsync("/api/v1/pods", [], CancellationToken.None)).Ok);
        Assert.Equal(["POST one", "POST two"], network.Asked);
    }

    [Theory]
    [InlineData("one", 200, 2)]
    [InlineData("one two three", 507, 3)]
    public async Task Write_goes_on_to_a_queen_with_space(string full, int code, int asked)
    {
        var network = new Network(request => full.Contains(request.RequestUri!.Host, StringComparison.Ordinal)
            ? new(HttpStatusCode.InsufficientStorage) { Content = Json("""{"message": "database space exceeded"}""").Content }
            : Json("{}"));
        using var client = new KubernetesClient(new QueenPool(Queens, network));

        ApiAnswer answer = await client.CreateAsync("/api/v1/pods", [], CancellationToken.None);

        Assert.Equal((code, asked), (answer.Code, network.Asked.Count));
        if (!answer.Ok) Assert.Equal("database space exceeded", answer.Message);
    }

    [Fact]
    public async Task Renewal_that_is_cancelled_at_the_next_queen_has_still_left_the_dead_one()
    {
        var network = new Network(_ => throw Broken(HttpRequestError.ConnectionError)) { Silent = "two" };
        using var client = new KubernetesClient(new QueenPool(Queens, network));
        using var stop = new CancellationTokenSource();
        Task renewal = client.RepeatAsync("/renew", new JsonObject(), Poll.Limit, stop.Token);
        await Poll.UntilAsync(() => network.Asked.Count == 2, "the second queen is asked");

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => renewal);
        Assert.Equal(Queens[1], client.Pool.Preferred);
    }

    [Fact]
    public async Task Spare_connection_goes_to_the_next_queen_that_answers()
    {
        using var stop = new CancellationTokenSource(Poll.Limit);
        var network = new Network(request =>
        {
            if (request.RequestUri!.Host == "two") throw Broken(HttpRequestError.ConnectionError);
            stop.Cancel();
            return Json("{}");
        });
        using var pool = new QueenPool(Queens, network, clock: new HastyClock());

        await pool.KeepSpareAsync(stop.Token);

        Assert.Equal(["GET two", "GET three"], network.Asked);
        Assert.Equal(Queens[0], pool.Preferred);
    }

    [Fact]
    public async Task Put_whose_answer_is_cut_off_has_an_unknown_outcome()
    {
        var network = new Network(_ =>
        {
            var body = new Pipe();
            body.Writer.Complete(new IOException("the queen was killed"));
            return new HttpResponseMessage(HttpStatusCode.OK) { Content = new StreamContent(body.Reader.AsStream()) };
        });
        using var client = new EtcdClient(new QueenPool(Queens, network));

        EtcdAnswer answer = await client.PutAsync([1], [2], CancellationToken.None);

        Assert.Contains("may or may not have taken effect", answer.Error, StringComparison.Ordinal);
        Assert.Single(network.Asked);
        Assert.Empty(await client.MetricsAsync(CancellationToken.None));
    }

    [Fact]
    public void Addresses_of_queens_that_joined_later_are_learnt_and_the_number_of_old_ones_is_bounded()
    {
        var addresses = new QueenAddresses([Queens[0]]);

        Assert.True(addresses.Learn(Queens));
        Assert.Equal(Queens, addresses.Known);
        // One that restarts is not among the living for a while.
        Assert.False(addresses.Learn([Queens[2]]));
        Assert.Equal(Queens, addresses.Known);

        for (int i = 0; i < 20; i++) addresses.Learn([new Uri($"https://later-{i}")]);
        Assert.Equal(9, addresses.Known.Count);
        Assert.Contains(new Uri("https://later-19"), addresses.Known);
    }

    [Fact]
    public void Queens_that_answer_are_tried_before_those_of_the_cluster_file()
    {
        var addresses = new QueenAddresses([new Uri("https://gone-1"), new Uri("https://gone-2")]);

        addresses.Learn(Queens);

        Assert.Equal([.. Queens, new Uri("https://gone-1"), new Uri("https://gone-2")], addresses.Known);
    }

    [Fact]
    public void Longer_list_of_queens_than_any_cluster_has_displaces_no_known_address()
    {
        var addresses = new QueenAddresses(Queens);

        Assert.False(addresses.Learn([.. Enumerable.Range(0, 10).Select(i => new Uri($"https://false-{i}"))]));
        Assert.Equal(Queens, addresses.Known);
    }

    [Fact]
    public async Task Write_on_a_broken_connection_is_not_repeated_and_is_reported_as_unknown()
    {
        var network = new Network(_ => throw Broken(HttpRequestError.ResponseEnded));
        using var client = new KubernetesClient(new QueenPool(Queens, network));

        ApiAnswer answer = await client.CreateAsync("/api/v1/pods", [], CancellationToken.None);

        Assert.Equal(Fate.Unknown, answer.Fate);
        Assert.Equal(["POST one"], network.Asked);
        Assert.Contains("may or may not", answer.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Read_on_a_broken_connection_is_repeated_at_the_next_queen()
    {
        var network = new Network(
            request => request.RequestUri!.Host == "one" ? throw Broken(HttpRequestError.ResponseEnded) : Json("""{"kind":"PodList"}"""));
        using var client = new KubernetesClient(new QueenPool(Queens, network));

        Assert.True((await client.GetAsync("/api/v1/pods", CancellationToken.None)).Ok);
        Assert.Equal(["GET one", "GET two"], network.Asked);
    }

    [Fact]
    public async Task Request_that_got_Retry_After_is_repeated_at_another_queen()
    {
        var network = new Network(request =>
        {
            if (request.RequestUri!.Host != "one") return Json("{}");
            var refusal = new HttpResponseMessage(HttpStatusCode.ServiceUnavailable);
            refusal.Headers.RetryAfter = new RetryConditionHeaderValue(TimeSpan.FromSeconds(1));
            return refusal;
        });
        using var client = new KubernetesClient(new QueenPool(Queens, network));

        Assert.True((await client.CreateAsync("/api/v1/pods", [], CancellationToken.None)).Ok);
        Assert.Equal(["POST one", "POST two"], network.Asked);
    }

    [Fact]
    public async Task Watch_resumes_at_the_last_revision_and_lists_again_after_a_compaction()
    {
        int watches = 0;
        var network = new Network(request =>
        {
            string query = request.RequestUri!.Query;
            if (!query.Contains("watch=true", StringComparison.Ordinal)) return Json(
                $$"""{"kind":"List","metadata":{"resourceVersion":"{{(watches == 0 ? 5 : 9)}}"},"items":[]}""");
            return ++watches switch
            {
                1 => Json("""{"type":"ADDED","object":{"metadata":{"name":"a","resourceVersion":"6"}}}""" + "\n"),
                2 when query.Contains("resourceVersion=6", StringComparison.Ordinal) =>
                    Json("""{"type":"ERROR","object":{"kind":"Status","code":410}}""" + "\n"),
                _ => Json("""{"type":"DELETED","object":{"metadata":{"name":"a","resourceVersion":"10"}}}""" + "\n"),
            };
        });
        using var client = new KubernetesClient(new QueenPool(Queens, network));
        var news = new List<WatchEvent>();

        await foreach (WatchEvent item in Reflector.FollowAsync(client, "/api/v1/pods", TimeProvider.System, CancellationToken.None))
        {
            news.Add(item);
            if (item is WatchEvent.Gone) break;
        }

        Assert.Collection(
            news,
            n => Assert.Equal(5, Assert.IsType<WatchEvent.Complete>(n).Revision),
            n => Assert.Equal(6, Assert.IsType<WatchEvent.Changed>(n).Revision),
            n => Assert.Equal(9, Assert.IsType<WatchEvent.Complete>(n).Revision),
            n => Assert.Equal(10, Assert.IsType<WatchEvent.Gone>(n).Revision));
    }

    [Fact]
    public async Task Watch_without_bookmarks_is_opened_again()
    {
        int watches = 0;
        var network = new Network(request =>
        {
            if (!request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal)) return Json(
                """{"kind":"List","metadata":{"resourceVersion":"5"},"items":[]}""");
            return ++watches == 1
                ? new HttpResponseMessage(HttpStatusCode.OK) { Content = new StreamContent(new Pipe().Reader.AsStream()) }
                : Json("""{"type":"ADDED","object":{"metadata":{"name":"a","resourceVersion":"6"}}}""" + "\n");
        });
        using var client = new KubernetesClient(new QueenPool(Queens, network));
        using var limit = new CancellationTokenSource(Poll.Limit);

        await foreach (WatchEvent item in Reflector.FollowAsync(client, "/api/v1/pods", new HastyClock(), limit.Token))
        {
            if (item is WatchEvent.Changed { Revision: 6 }) return;
        }
        Assert.Fail("the change after the silence was missed");
    }

    [Fact]
    public async Task An_etcd_watch_from_a_compacted_revision_ends_with_the_reason()
    {
        var network = new Network(_ => Json("""{"result":{"header":{},"canceled":true,"compact_revision":"17"}}""" + "\n"));
        using var client = new EtcdClient(new QueenPool(Queens, network));

        EtcdWatchException ended = await Assert.ThrowsAsync<EtcdWatchException>(async () =>
        {
            await foreach (EtcdChange change in client.WatchAsync("a"u8.ToArray(), false, 3, CancellationToken.None))
            {
                Assert.Fail($"nothing may come: {change}");
            }
        });

        Assert.Contains("17", ended.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("14")]
    [InlineData("0")]
    public async Task Range_is_read_again_if_its_answer_is_cut_off(string status)
    {
        int reads = 0;
        var part = new RangeStreamResponse { RangeResponse = new RangeResponse() };
        part.RangeResponse.Kvs.Add(new KeyValue { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFromUtf8("1") });
        var last = new RangeStreamResponse { RangeResponse = new RangeResponse { Count = 1 } };
        var network = new Network(_ => ++reads == 1 ? Grpc(status, part) : Grpc("0", part, last));
        using var client = new EtcdClient(new QueenPool(Queens, network));

        EtcdAnswer answer = await client.GetAsync("a"u8.ToArray(), false, 0, 0, CancellationToken.None);

        Assert.Equal((null, 1, 2), (answer.Error, answer.Pairs.Count, reads));
    }

    private static HttpResponseMessage Grpc(string status, params RangeStreamResponse[] messages)
    {
        var body = new MemoryStream();
        foreach (byte[] message in messages.Select(message => message.ToByteArray()))
        {
            body.Write([0, 0, 0, 0, (byte)message.Length, .. message]);
        }
        var answer = new HttpResponseMessage(HttpStatusCode.OK) { Version = HttpVersion.Version20, Content = new ByteArrayContent(body.ToArray()) };
        answer.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        answer.TrailingHeaders.Add("grpc-status", status);
        return answer;
    }

    [Fact]
    public async Task All_requests_share_a_connection_except_WebSockets()
    {
        var versions = new List<Version>();
        var network = new Network(request =>
        {
            versions.Add(request.Version);
            return Json("{}");
        });
        using var client = new KubernetesClient(new QueenPool(Queens, network));

        await client.GetAsync("/api/v1/pods", CancellationToken.None);
        await client.RepeatAsync("/hive/v1/drones/n/renew", new JsonObject(), TimeSpan.FromMinutes(1), CancellationToken.None);
        await client.OpenSocketAsync("/api/v1/namespaces/a/pods/b/exec", "v5.channel.k8s.io", CancellationToken.None);

        Assert.Equal([HttpVersion.Version20, HttpVersion.Version20, HttpVersion.Version11], versions);
    }

    [Fact]
    public async Task Queen_that_does_not_answer_a_repeatable_request_in_time_is_given_up_for_the_next()
    {
        using var network = new Network(_ => Json("{}")) { Silent = "one" };
        using var client = new KubernetesClient(new QueenPool(Queens, network));

        ApiAnswer answer = await client.RepeatAsync("/renew", new JsonObject(), TimeSpan.FromMilliseconds(1), CancellationToken.None);

        Assert.True(answer.Ok);
        Assert.Equal(["POST one", "POST two"], network.Asked);
    }

    /// <summary>Otherwise all drones would connect to other queens during each election.</summary>
    [Fact]
    public async Task Queen_that_refuses_a_renewal_is_asked_once_more_before_the_next_one()
    {
        bool refuses = true;
        using var network = new Network(request =>
        {
            if (!refuses || request.RequestUri!.Host != "one") return Json("{}");
            var refusal = new HttpResponseMessage(HttpStatusCode.ServiceUnavailable);
            refusal.Headers.RetryAfter = new RetryConditionHeaderValue(TimeSpan.FromSeconds(1));
            return refusal;
        });
        using var client = new KubernetesClient(new QueenPool(Queens, network));
        async Task<bool> RenewAsync() =>
            (await client.RepeatAsync("/renew", new JsonObject(), TimeSpan.FromMinutes(1), CancellationToken.None)).Ok;

        Assert.False(await RenewAsync());
        refuses = false;
        Assert.True(await RenewAsync());
        refuses = true;
        Assert.False(await RenewAsync());
        Assert.True(await RenewAsync());

        Assert.Equal(["POST one", "POST one", "POST one", "POST one", "POST two"], network.Asked);
    }

    /// <summary>Otherwise all drones would be at one queen after each queen was restarted once.</summary>
    [Fact]
    public async Task Queen_that_was_restarted_is_preferred_again_some_time_later()
    {
        bool down = true;
        using var network = new Network(
            request => down && request.RequestUri!.Host == "one" ? throw Broken(HttpRequestError.ConnectionError) : Json("{}"));
        var clock = new SetClock();
        using var client = new KubernetesClient(new QueenPool(Queens, network, clock: clock));
        Task RenewAsync() => client.RepeatAsync("/renew", new JsonObject(), TimeSpan.FromMinutes(1), CancellationToken.None);
        await RenewAsync();
        network.Asked.Clear();

        clock.Now += TimeSpan.FromMinutes(20);
        await RenewAsync();
        down = false;
        clock.Now += TimeSpan.FromMinutes(9);
        await RenewAsync();
        clock.Now += TimeSpan.FromMinutes(11);
        await RenewAsync();
        await client.GetAsync("/api/v1/pods", CancellationToken.None);

        Assert.Equal(["POST one", "POST two", "POST two", "POST one", "GET one"], network.Asked);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Watch_waits_for_its_moment_after_its_queen_has_failed_and_other_requests_do_not(bool isPoll)
    {
        var network = new Network(
            request => request.RequestUri!.Host == "one" ? throw Broken(HttpRequestError.ConnectionError) : Json("{}"));
        var clock = new SetClock();
        using var client = new KubernetesClient(new QueenPool(Queens, network, clock: clock) { WatchSpread = TimeSpan.FromDays(1) });

        Task watch = isPoll
            ? client.PollAsync("/policies", CancellationToken.None)
            : client.WatchAsync("/api/v1/pods", "1", CancellationToken.None).CountAsync().AsTask();
        Assert.True((await client.GetAsync("/api/v1/pods", CancellationToken.None)).Ok);
        Assert.Equal(["GET one", "GET one", "GET two"], network.Asked);
        (TimeSpan due, Action ring) = Assert.Single(clock.Timers);
        Assert.InRange(due, TimeSpan.Zero, TimeSpan.FromDays(1));

        ring();
        await watch.WaitAsync(Poll.Limit);
        Assert.Equal("GET two", network.Asked[3]);
    }

    [Fact]
    public async Task Watch_that_ended_in_order_or_broke_long_ago_is_opened_at_once()
    {
        var body = new Pipe();
        body.Writer.Complete(new IOException("the queen was killed"));
        int watches = 0;
        var network = new Network(_ => ++watches == 2 ? new() { Content = new StreamContent(body.Reader.AsStream()) } : Json(""));
        var clock = new SetClock();
        using var client = new KubernetesClient(new QueenPool(Queens, network, clock: clock) { WatchSpread = TimeSpan.FromDays(1) });
        Task WatchAsync() => client.WatchAsync("/api/v1/pods", "1", CancellationToken.None).CountAsync().AsTask();

        await WatchAsync().WaitAsync(Poll.Limit);
        await WatchAsync().WaitAsync(Poll.Limit);
        Assert.Empty(clock.Timers);
        Assert.False(WatchAsync().IsCompleted);
        clock.Now += TimeSpan.FromDays(1);
        await WatchAsync().WaitAsync(Poll.Limit);

        Assert.Equal((1, 3), (clock.Timers.Count, watches));
    }

    private static HttpRequestException Broken(HttpRequestError error) => new(error, "broken");

    private static HttpResponseMessage Json(string text) => new(HttpStatusCode.OK)
    {
        Content = new StringContent(text, Encoding.UTF8, "application/json"),
    };

    private sealed class SetClock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        /// <summary>They ring only when the test says so.</summary>
        public List<(TimeSpan Due, Action Ring)> Timers { get; } = [];

        public override long GetTimestamp() => Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Timers.Add((dueTime, () => callback(state)));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }

    /// <summary>Timers ring at once. Only the first watch is silent for too long.</summary>
    private sealed class HastyClock : TimeProvider
    {
        private int _silences;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new Timer(this, () => callback(state));
            timer.Change(dueTime, period);
            return timer;
        }

        private bool Rings(TimeSpan dueTime) =>
            dueTime == KubernetesClient.WatchSilence ? Interlocked.Increment(ref _silences) == 1 : dueTime != Timeout.InfiniteTimeSpan;

        private sealed class Timer(HastyClock clock, Action ring) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                if (clock.Rings(dueTime)) ThreadPool.QueueUserWorkItem(_ => ring());
                return true;
            }

            public void Dispose()
            {
            }

            public ValueTask DisposeAsync() => default;
        }
    }

    private sealed class Network(Func<HttpRequestMessage, HttpResponseMessage> answer) : HttpMessageHandler
    {
        public List<string> Asked { get; } = [];

        /// <summary>A queen that is connected and never answers.</summary>
        public string Silent { get; init; } = "";

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Asked.Add($"{request.Method} {request.RequestUri!.Host}");
            if (request.RequestUri.Host == Silent) await Task.Delay(Timeout.Infinite, cancellationToken);
            return answer(request);
        }
    }
}
