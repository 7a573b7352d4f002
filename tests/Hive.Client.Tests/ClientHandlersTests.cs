using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Hive.Client.Connections;
using Hive.Platform.Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Xunit;

namespace Hive.Client.Tests;

/// <summary>Which connections a client uses for its requests.</summary>
public sealed class ClientHandlersTests : IAsyncLifetime
{
    private readonly CertificateAuthority _authority = CertificateAuthority.Create("test", DateTimeOffset.UtcNow);
    private readonly TaskCompletionSource _change = new();
    private WebApplication _queen = null!;
    private Task _idle = Task.CompletedTask;
    private ConnectionContext? _lastConnection;
    private int _connections, _writes;

    public async Task InitializeAsync()
    {
        X509Certificate2 own = Issue("hive:queen:q1", CertificateNames.Queens, CertificateUse.Server);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen =>
            {
                listen.Use(next => async connection =>
                {
                    Interlocked.Increment(ref _connections);
                    _lastConnection = connection;
                    await _idle;
                    await next(connection);
                });
                listen.UseHttps(https =>
                {
                    https.ServerCertificate = own;
                    https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                    https.AllowAnyClientCertificate();
                });
            }));
        _queen = builder.Build();
        _queen.Run(ServeAsync);
        await _queen.StartAsync();
    }

    public async Task DisposeAsync()
    {
        _change.TrySetResult();
        await _queen.DisposeAsync();
        _authority.Dispose();
    }

    [Fact]
    public async Task Requests_after_a_renewal_present_the_new_certificate_and_an_open_watch_continues()
    {
        var own = new OwnCertificate(Issue("system:node:n1", CertificateNames.Nodes, CertificateUse.Client));
        using X509Certificate2 authority = X509Certificate2.CreateFromPem(_authority.CertificatePem);
        using var client = new HttpClient(ClientHandlers.Create(new ClientCredentials(authority, own)))
        {
            BaseAddress = new Uri(_queen.Urls.First()),
            DefaultRequestVersion = HttpVersion.Version20,
        };
        string first = await client.GetStringAsync("/");
        Assert.EndsWith(own.Current.Thumbprint, first, StringComparison.Ordinal);
        using var watch = new StreamReader(await client.GetStreamAsync("/watch"));
        Assert.Equal(first, await watch.ReadLineAsync());

        own.Replace(Issue("system:node:n1", CertificateNames.Nodes, CertificateUse.Client));

        string second = await client.GetStringAsync("/");
        Assert.EndsWith(own.Current.Thumbprint, second, StringComparison.Ordinal);
        Assert.Equal(second, await client.GetStringAsync("/"));
        _change.SetResult();
        Assert.Equal("changed", await watch.ReadLineAsync());
    }

    [Fact]
    public async Task Handshake_with_a_busy_queen_goes_on_for_the_next_request()
    {
        using X509Certificate2 authority = X509Certificate2.CreateFromPem(_authority.CertificatePem);
        var credentials = new ClientCredentials(authority, Issue("system:node:n1", CertificateNames.Nodes, CertificateUse.Client));
        using var pool = new QueenPool([new Uri(_queen.Urls.First())], credentials, timeout: TimeSpan.Zero);
        async Task<Fate> GetAsync()
        {
            PoolResult result = await pool.SendAsync(queen => new(HttpMethod.Get, queen), repeatable: true, CancellationToken.None);
            result.Response?.Dispose();
            return result.Fate;
        }
        _idle = _change.Task;
        Assert.Equal(Fate.NotDone, await GetAsync());

        _change.SetResult();

        await Poll.UntilAsync(async () => await GetAsync() == Fate.Answered, "an answer");
        Assert.Equal(1, _connections);
    }

    [Fact]
    public async Task Write_is_repeated_if_its_connection_ends_before_anything_is_sent()
    {
        using QueenPool pool = NewPool();
        PoolResult opened = await pool.SendAsync(queen => new(HttpMethod.Get, new Uri(queen, "/watch")), repeatable: true, default);
        using HttpResponseMessage watch = opened.Response!;
        Task<string> watching = watch.Content.ReadAsStringAsync();
        using var header = new HeldHeader();
        HttpRequestMessage NewWrite(Uri queen) => new(HttpMethod.Post, new Uri(queen, "/write"))
        {
            Content = new RequestBody([1], "text/plain"),
            Headers = { Pragma = { header } },
        };
        Task<PoolResult> write = Task.Run(() => pool.SendAsync(NewWrite, repeatable: false, default));
        await header.Reached.WaitAsync(Poll.Limit);

        _lastConnection!.Abort();
        await Assert.ThrowsAsync<HttpRequestException>(() => watching.WaitAsync(Poll.Limit));
        header.Release();

        PoolResult result = await write.WaitAsync(Poll.Limit);
        result.Response?.Dispose();
        Assert.Equal((Fate.Answered, "", 1), (result.Fate, result.Problem, _writes));
    }

    [Fact]
    public async Task Write_is_not_repeated_if_its_connection_ends_after_it_was_sent()
    {
        using QueenPool pool = NewPool();
        static HttpRequestMessage NewWrite(Uri queen) =>
            new(HttpMethod.Post, new Uri(queen, "/write?dies")) { Content = new RequestBody([1], "text/plain") };

        PoolResult result = await pool.SendAsync(NewWrite, repeatable: false, default);

        Assert.Equal((Fate.Unknown, 1), (result.Fate, _writes));
    }

    [Fact]
    public void Connections_have_no_maximum_age_because_watches_would_stay_on_the_old_ones()
    {
        using SocketsHttpHandler sockets = ClientHandlers.CreateSockets(null, null);

        Assert.Equal(Timeout.InfiniteTimeSpan, sockets.PooledConnectionLifetime);
    }

    /// <summary>Answers with the connection and the client's certificate.</summary>
    private async Task ServeAsync(HttpContext http)
    {
        string from = $"{http.Connection.Id} {http.Connection.ClientCertificate!.Thumbprint}";
        if (http.Request.Path == "/write")
        {
            Interlocked.Increment(ref _writes);
            if (http.Request.Query.ContainsKey("dies")) _lastConnection!.Abort();
            return;
        }
        if (http.Request.Path != "/watch")
        {
            await http.Response.WriteAsync(from);
            return;
        }
        await http.Response.WriteAsync(from + "\n");
        await _change.Task;
        await http.Response.WriteAsync("changed\n");
    }

    private QueenPool NewPool()
    {
        var authority = X509Certificate2.CreateFromPem(_authority.CertificatePem);
        var credentials = new ClientCredentials(authority, Issue("system:node:n1", CertificateNames.Nodes, CertificateUse.Client));
        return new QueenPool([new Uri(_queen.Urls.First())], credentials, timeout: Poll.Limit);
    }

    private X509Certificate2 Issue(string name, string group, CertificateUse use) =>
        _authority.Issue(new CertificateSubject(name, group, ["127.0.0.1"]), use, DateTimeOffset.UtcNow).ToCertificate();

    /// <summary>Holds a request up while the framework encodes its headers, which it does after it has chosen a connection.</summary>
    private sealed class HeldHeader() : NameValueHeaderValue("held"), IDisposable
    {
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly ManualResetEventSlim _released = new();

        public Task Reached => _reached.Task;

        public void Release() => _released.Set();

        public void Dispose() => _released.Dispose();

        public override string ToString()
        {
            _reached.TrySetResult();
            _released.Wait(Poll.Limit);
            return base.ToString();
        }
    }
}
