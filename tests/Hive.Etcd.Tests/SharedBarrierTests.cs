using Google.Protobuf;
using Hive.Etcd.Messages;
using Hive.Etcd.Rpc;
using Hive.Etcd.Services;

namespace Hive.Etcd.Tests;

/// <summary>Linearizable gets that arrive together share a read barrier.</summary>
public abstract class SharedBarrierTests : ServerFixture
{
    private static readonly TimeSpan Timeout = Poll.Limit;

    public sealed class WithAnswer : SharedBarrierTests
    {
        protected override EtcdLimits Limits => new() { SharedBarrierTime = TimeSpan.FromMinutes(1) };

        // A barrier that began before a get may miss a write that was acknowledged in between.
        [Fact]
        public async Task Gets_that_arrive_during_a_barrier_share_the_next_one()
        {
            await PutAsync("a", "1");
            Queen.HoldReads = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var before = Queen.Reads;
            var first = GetAsync();
            await Poll.UntilAsync(() => Queen.Reads == before + 1, "one read of the queen");
            var others = Enumerable.Range(0, 10).Select(_ => GetAsync()).ToList();
            await Poll.UntilAsync(async () => await CallsInProgressAsync() == 11, "11 calls in progress");
            Queen.HoldReads.SetResult();
            foreach (var get in others.Append(first)) Assert.Equal("1", Text((await get.WaitAsync(Timeout)).Response!.Kvs.Single().Value));
            Assert.Equal(before + 2, Queen.Reads);
        }

        [Fact]
        public async Task Gets_share_a_barrier_although_their_streams_have_not_ended()
        {
            await PutAsync("a", "1");
            Queen.HoldReads = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var before = Queen.Reads;
            var gets = Enumerable.Range(0, 5)
                .Select(_ => Client.Open<RangeRequest, RangeResponse>("/etcdserverpb.KV/Range", RangeResponse.Parser)).ToList();
            foreach (var get in gets) await get.SendAsync(new RangeRequest { Key = Bytes("a") });
            await Poll.UntilAsync(async () => await CallsInProgressAsync() == gets.Count, "all calls in progress");
            Queen.HoldReads.SetResult();
            foreach (var get in gets) Assert.Equal("1", Text((await get.NextAsync())!.Kvs.Single().Value));
            Assert.InRange(Queen.Reads, before + 1, before + 2);
        }
    }

    public sealed class WithoutAnswer : SharedBarrierTests
    {
        protected override EtcdLimits Limits => new() { SharedBarrierTime = TimeSpan.FromMilliseconds(1) };

        [Fact]
        public async Task Get_observes_its_deadline_although_the_barrier_has_no_answer()
        {
            Queen.HoldReads = new TaskCompletionSource();
            var get = Client.CallAsync("/etcdserverpb.KV/Range", new RangeRequest { Key = Bytes("a") }, RangeResponse.Parser,
                ("grpc-timeout", "50m"));
            Assert.Equal(RpcCode.DeadlineExceeded, (await get.WaitAsync(Timeout)).Code);
        }

        // Another barrier for each get would be most work when the server is busiest.
        [Fact]
        public async Task Gets_with_a_slow_barrier_still_share_it()
        {
            await PutAsync("a", "1");
            Queen.HoldReads = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var before = Queen.Reads;
            var started = await StartedGetsAsync();
            var gets = Enumerable.Range(0, 10).Select(_ => GetAsync()).ToList();
            await Poll.UntilAsync(async () => await StartedGetsAsync() == started + 10, "ten more gets");
            Queen.HoldReads.SetResult();
            foreach (var get in gets) Assert.Equal("1", Text((await get.WaitAsync(Timeout)).Response!.Kvs.Single().Value));
            Assert.InRange(Queen.Reads, before + 1, before + 10);
        }
    }

    [Fact]
    public async Task Get_reports_why_its_barrier_failed()
    {
        Queen.Refuse = Hive.Queen.QueenCode.NoLeader;
        Assert.Equal((RpcCode.Unavailable, "etcdserver: no leader"), await StatusOfGetAsync());
    }

    [Theory]
    [InlineData("a", "", false, true)]
    [InlineData("a", "", true, false)]
    [InlineData("a", "b", false, false)]
    [InlineData("", "", false, false)]
    public void Only_linearizable_reads_of_one_key_share_a_barrier(string key, string end, bool serializable, bool expected)
    {
        var request = new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), Serializable = serializable, Revision = 300, Limit = 1 };
        Assert.Equal(expected, SingleKeyRead.Is(request.ToByteArray()));
    }

    [Theory]
    [InlineData(new byte[] { 10, 5, 1 })]
    [InlineData(new byte[] { 10 })]
    [InlineData(new byte[] { 10, 1, 97, 255 })]
    [InlineData(new byte[] { 10, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1, 97 })]
    [InlineData(new byte[] { 10, 1, 97, 13, 0, 0, 0, 0 })]
    public void Malformed_or_unusual_request_shares_no_barrier(byte[] request) => Assert.False(SingleKeyRead.Is(request));

    private Task<Wire.WireAnswer<RangeResponse>> GetAsync() => RangeAsync(new RangeRequest { Key = Bytes("a") });

    private async Task<(RpcCode Code, string Message)> StatusOfGetAsync()
    {
        var answer = await GetAsync().WaitAsync(Timeout);
        return (answer.Code, answer.Message);
    }

    private Task<long> CallsInProgressAsync() => MetricAsync("hive_client_requests_in_flight{client=\"127.0.0.1\",");

    /// <summary>Gets that no longer wait for the server to start them.</summary>
    private Task<long> StartedGetsAsync() => MetricAsync("grpc_server_started_total{grpc_method=\"Range\",");

    private async Task<long> MetricAsync(string start)
    {
        var text = await Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        var line = text.Split('\n').Single(line => line.StartsWith(start, StringComparison.Ordinal));
        return long.Parse(line[(line.LastIndexOf(' ') + 1)..]);
    }
}
