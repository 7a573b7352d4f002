using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Network.Dns;
using Hive.Objects;
using Hive.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>The node's DNS server on loopback, with two servers of the machine behind it.</summary>
public sealed class DnsServerTests : IAsyncLifetime, IAsyncDisposable
{
    private const string Many = "many.default.svc.cluster.local";
    private const int Truncated = 2;
    private readonly MachineServer _first = new(IPAddress.Parse("192.0.2.1")), _second = new(IPAddress.Parse("192.0.2.2"));
    private readonly IPEndPoint _at = new(IPAddress.Loopback, FreePorts.Take(1)[0]);
    private DnsServer _server = null!;

    public Task InitializeAsync()
    {
        _server = DnsServer.Start(_at, new Upstream(() => [_first.At, _second.At], TimeProvider.System), NullLogger.Instance);
        EndpointSlice slice = ServiceTableTests.Slice("http", 80, [.. Enumerable.Range(2, 40).Select(i => ($"10.42.0.{i}", true))]);
        _server.Names = new ClusterNames([Headless("many"), Headless("none")],
            [slice with { Metadata = slice.Metadata with { Labels = StringMap.Of(("kubernetes.io/service-name", "many")) } }],
            [ServiceTableTests.Node("unknown", "192.168.0.2", "")]);
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Silent_server_is_passed_over_until_it_answers_again()
    {
        _first.IsSilent = true;
        Assert.Equal("192.0.2.2", Addresses(await AskAsync("one.test")));

        // If it were asked first, it would answer this query.
        _first.IsSilent = false;
        Assert.Equal("192.0.2.2", Addresses(await AskAsync("two.test")));

        int name = 0;
        await Poll.UntilAsync(async () => Addresses(await AskAsync($"n{name++}.test")) == "192.0.2.1",
            "the first server is used again");
    }

    [Fact]
    public async Task Connections_beyond_the_limit_are_closed_so_that_the_port_keeps_answering()
    {
        Socket[] clients = [.. Enumerable.Range(0, 300).Select(_ => new Socket(_at.AddressFamily, SocketType.Stream, ProtocolType.Tcp))];
        byte[] question = DnsMessage.WriteQuestion(1, new DnsQuestion(Many, DnsType.A));
        using var limit = new CancellationTokenSource(Poll.Limit);
        try
        {
            await Task.WhenAll(clients.Select(client => client.ConnectAsync(_at, limit.Token).AsTask()));
            await clients[^1].SendAsync((byte[])[0, (byte)question.Length, .. question]);

            // A connection that had waited in the queue would get its answer.
            await Poll.UntilAsync(() => clients[^1].Poll(0, SelectMode.SelectRead), "the last connection ends");
            Assert.Equal(0, clients[^1].Available);
        }
        finally
        {
            foreach (Socket client in clients) client.Dispose();
        }
    }

    [Fact]
    public async Task Failure_of_one_server_is_not_passed_on_if_another_one_answers()
    {
        _first.Code = DnsCode.ServerFailure;
        Assert.Equal("192.0.2.2", Addresses(await AskAsync("one.test")));

        _second.Code = DnsCode.Refused;
        Assert.Equal(DnsCode.Refused, DnsMessage.CodeOf(await AskAsync("two.test")));
    }

    [Fact]
    public async Task Client_that_holds_all_its_connections_leaves_some_to_another()
    {
        TcpClient[] greedy = [.. Enumerable.Range(0, 200).Select(_ => new TcpClient())];
        foreach (TcpClient client in greedy) await client.ConnectAsync(_at);
        using var other = new TcpClient(new IPEndPoint(IPAddress.Parse("127.0.0.2"), 0));
        await other.ConnectAsync(_at);

        await DnsStream.WriteAsync(other.GetStream(), DnsMessage.WriteQuestion(1, new(Many, DnsType.A)), CancellationToken.None);

        Assert.NotNull(await DnsStream.ReadAsync(other.GetStream(), CancellationToken.None));
        foreach (TcpClient client in greedy) client.Dispose();
    }

    [Fact]
    public async Task Query_beyond_the_limit_of_waiting_queries_fails_at_once()
    {
        _first.IsSilent = _second.IsSilent = true;
        var upstream = new Upstream(() => [.. Enumerable.Repeat(_first.At, 100)], TimeProvider.System);
        byte[] request = DnsMessage.WriteQuestion(1, new DnsQuestion("one.test", DnsType.A));
        using var stop = new CancellationTokenSource();

        Task[] asked = [.. Enumerable.Range(0, Upstream.MostWaiting + 1)
            .Select(party => upstream.AskAsync(request, DnsMessage.TryRead(request)!, tcp: false, $"{party}", stop.Token))];

        Assert.Same(asked[^1], Assert.Single(asked, query => query.IsCompleted));
        await stop.CancelAsync();
    }

    [Fact]
    public async Task Cached_response_has_the_spelling_and_the_size_that_its_client_asked_for()
    {
        Assert.True((await AskAsync("large.test", hasOptions: true)).Length > 512);
        Assert.InRange((await AskAsync("large.test")).Length, DnsMessage.HeaderBytes, 512);

        _first.IsSilent = _second.IsSilent = true;
        Assert.Contains("LaRgE", Encoding.ASCII.GetString(await AskAsync("LaRgE.test")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Large_headless_Service_is_answered_with_the_addresses_that_fit_in_changing_order()
    {
        byte[] cut = await AskAsync(Many), whole = await AskAsync(Many, hasOptions: true);

        Assert.Equal((Truncated, 29), (cut[2] & Truncated, DnsMessage.ReadAddresses(cut).Count));
        Assert.Equal((0, 40), (whole[2] & Truncated, DnsMessage.ReadAddresses(whole).Count));
        Assert.Equal([1, 0, 0, 41], new[] { whole[11], whole[^11], whole[^10], whole[^9] });
        Assert.NotEqual(Addresses(whole), Addresses(await AskAsync(Many, hasOptions: true)));
    }

    [Theory]
    [InlineData("none.default.svc.cluster.local", DnsType.A, 1, DnsCode.NoSuchName, 0)]
    [InlineData("cluster.local", DnsType.Soa, 1, DnsCode.Ok, 1)]
    [InlineData("version.bind", DnsType.Txt, 3, DnsCode.Refused, 0)]
    public async Task Unusual_question_gets_the_code_of_the_specification(string name, DnsType type, byte kind, DnsCode code, int records)
    {
        byte[] response = await AskAsync(name, type, kind);

        Assert.Equal((code, records), (DnsMessage.CodeOf(response), response[7]));
    }

    [Fact]
    public async Task Name_of_a_node_is_answered_if_the_servers_of_the_machine_do_not_know_it()
    {
        _first.Code = DnsCode.NoSuchName;

        Assert.Equal("192.168.0.2", Addresses(await AskAsync("unknown")));
        Assert.Equal(DnsCode.NoSuchName, DnsMessage.CodeOf(await AskAsync("other")));
    }

    [Fact]
    public async Task Longest_zone_chooses_the_forwarder_and_a_change_ends_cached_answers()
    {
        Assert.Equal("192.0.2.1", Addresses(await AskAsync("one.test")));

        Use(SettingTable.DnsForwarders, $"{_second.At},corp.test={_first.At},lab.corp.test={_second.At}");

        Assert.Equal("192.0.2.2", Addresses(await AskAsync("one.test")));
        Assert.Equal("192.0.2.1", Addresses(await AskAsync("a.corp.test")));
        Assert.Equal("192.0.2.2", Addresses(await AskAsync("a.lab.corp.test")));
        Assert.Equal("192.0.2.2", Addresses(await AskAsync("notcorp.test")));
    }

    [Fact]
    public async Task Name_of_a_zone_never_goes_to_other_servers()
    {
        Use(SettingTable.DnsForwarders, $"corp.test={_second.At}");
        _second.Code = DnsCode.ServerFailure;

        Assert.Equal(DnsCode.ServerFailure, DnsMessage.CodeOf(await AskAsync("a.corp.test")));
        Assert.Equal("192.0.2.1", Addresses(await AskAsync("one.test")));
    }

    [Theory]
    [InlineData("NAS.home.arpa", DnsType.A, "10.0.0.5")]
    [InlineData("nas.home.arpa", DnsType.Aaaa, "fd00::5")]
    [InlineData("below.nas.home.arpa", DnsType.A, "192.0.2.1")]
    [InlineData("a.b.apps.lan", DnsType.A, "10.0.0.5")]
    [InlineData("own.apps.lan", DnsType.A, "10.0.0.6")]
    [InlineData("own.apps.lan", DnsType.Aaaa, "")]
    [InlineData("apps.lan", DnsType.A, "192.0.2.1")]
    [InlineData("twice.lan", DnsType.A, "10.0.0.5")]
    [InlineData("out.lan", DnsType.A, "192.0.2.1")]
    [InlineData("shop.lan", DnsType.A, "10.43.0.9")]
    public async Task Own_record_is_answered_before_any_server_is_asked(string name, DnsType type, string expected)
    {
        Use(SettingTable.DnsRecords, "nas.home.arpa=10.0.0.5,nas.home.arpa=fd00::5,*.apps.lan=nas.home.arpa,own.apps.lan=10.0.0.6,"
            + "twice.lan=x.apps.lan,out.lan=one.test,shop.lan=web.default.svc.cluster.local");

        Assert.Equal(expected, Addresses(await AskAsync(name, type)));
    }

    [Fact]
    public async Task Circle_of_a_record_and_a_Service_fails()
    {
        Use(SettingTable.DnsRecords, "circle.lan=out.default.svc.cluster.local");

        Assert.Equal(DnsCode.ServerFailure, DnsMessage.CodeOf(await AskAsync("circle.lan")));
    }

    [Theory]
    [InlineData("k8s.home.arpa")]
    [InlineData("local")]
    [InlineData("svc.cluster.local")]
    public async Task Service_has_its_name_in_the_new_and_in_the_usual_domain(string domain)
    {
        Use(SettingTable.ClusterDomain, domain);

        Assert.Equal("10.43.0.9", Addresses(await AskAsync($"web.default.svc.{domain}")));
        Assert.Equal("10.43.0.9", Addresses(await AskAsync("web.default.svc.cluster.local")));
        Assert.Equal(DnsCode.NoSuchName, DnsMessage.CodeOf(await AskAsync($"other.default.svc.{domain}")));
        Assert.Equal($"web.default.svc.{domain}", Pointed("9.0.43.10.in-addr.arpa"));
    }

    [Fact]
    public void Address_of_an_own_record_has_its_name()
    {
        Use(SettingTable.DnsRecords, "*.apps.lan=10.0.0.5,nas.lan=10.0.0.5");

        Assert.Equal("nas.lan", Pointed("5.0.0.10.in-addr.arpa"));
    }

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [Fact]
    public async Task Kept_answer_ends_when_the_names_change()
    {
        foreach (string address in new[] { "192.0.2.8", "192.0.2.9" })
        {
            Use(SettingTable.DnsRecords, $"nas.lan={address}");
            byte[] first = await AskAsync("nas.lan");
            Assert.Equal(address, Addresses(first));
            Assert.Equal(first, await AskAsync("nas.lan"));
        }
    }

    [Fact]
    public void Kept_answer_has_the_id_of_each_query_and_allocates_nothing()
    {
        var encoded = new EncodedAnswers();
        byte[] buffer = new byte[512];
        for (ushort id = 1; id <= 3; id++)
        {
            byte[] request = DnsMessage.WriteQuestion(id, new DnsQuestion("10-42-0-7.default.pod.cluster.local", DnsType.A));
            request.CopyTo(buffer, 0);
            long before = GC.GetAllocatedBytesForCurrentThread();
            int length = encoded.TryAnswer(_server.Names, buffer, request.Length);
            bool hasAllocated = GC.GetAllocatedBytesForCurrentThread() > before;
            Assert.Equal((id, "10.42.0.7", id == 1), (buffer[1], Addresses(buffer[..length]), hasAllocated));
        }
    }

    private static Service Headless(string name) =>
        new() { Metadata = new ObjectMeta { Name = name, Namespace = "default" }, Spec = new ServiceSpec { ClusterIP = "None" } };

    private void Use(Setting setting, string text)
    {
        ClusterSettings settings = ClusterSettings.Defaults.With(setting, text);
        Assert.Empty(settings.Problems);
        _server.Upstream.Forwarders = settings.Get(SettingTable.DnsForwarders);
        _server.Names = new ClusterNames(
        [
            Headless("web") with { Spec = new ServiceSpec { ClusterIP = "10.43.0.9" } },
            Headless("out") with { Spec = new ServiceSpec { Type = ServiceType.ExternalName, ExternalName = "circle.lan" } },
        ], [], [], settings);
    }

    private string Pointed(string name) =>
        Assert.IsType<DnsRecord.Pointer>(Assert.Single(_server.Names!.Find(new DnsQuestion(name, DnsType.Ptr))!.Records)).Target;

    private static string Addresses(byte[] response) => string.Join(' ', DnsMessage.ReadAddresses(response).Select(a => a.Address));

    /// <param name="kind">The class of the question.</param>
    private async Task<byte[]> AskAsync(string name, DnsType type = DnsType.A, byte kind = 1, bool hasOptions = false)
    {
        byte[] request = DnsMessage.WriteQuestion(7, new DnsQuestion(name, type));
        request[^1] = kind;
        if (hasOptions) request = [.. request[..11], 1, .. request[12..], 0, 0, 41, 16, 0, 0, 0, 0, 0, 0, 0];
        using var client = new UdpClient();
        using var limit = new CancellationTokenSource(Tool.Timeout);
        await client.SendAsync(request, _at, limit.Token);
        return (await client.ReceiveAsync(limit.Token)).Buffer;
    }

    /// <summary>Answers each name with one address, and <c>large.test</c> with 50.</summary>
    private sealed class MachineServer : IAsyncDisposable
    {
        private readonly MockDatagramServer _server;

        public MachineServer(IPAddress answer) => _server = new(new IPEndPoint(IPAddress.Loopback, 0), query => Answer(query, answer));

        public IPEndPoint At => _server.Address;

        public bool IsSilent { get; set; }

        public DnsCode Code { get; set; }

        public ValueTask DisposeAsync() => _server.DisposeAsync();

        private byte[]? Answer(byte[] request, IPAddress answer)
        {
            if (IsSilent || DnsMessage.TryRead(request) is not { Question.Name: var name } query) return null;
            int count = Code != DnsCode.Ok ? 0 : name == "large.test" ? 50 : 1;
            var records = new DnsAnswer(Code, [.. Enumerable.Repeat(new DnsRecord.Address(name, answer) { Life = 30 }, count)], []);
            return DnsMessage.Write(request, query, records, "test", query.Limit);
        }
    }
}
