using System.Net;
using Hive.Api.Limits;
using Hive.Api.Tests.Hosting;
using Hive.Queen;
using Xunit;

namespace Hive.Api.Tests;

public sealed class MetricsTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    [Fact]
    public async Task Request_metrics_have_the_names_that_Kubernetes_dashboards_expect()
    {
        await api.GetAsync("/api/v1/namespaces/default/pods");
        await api.GetAsync("/api/v1/namespaces/default/pods");

        string text = await api.Admin.GetStringAsync("/metrics");

        Assert.Contains(
            "apiserver_request_total{code=\"200\",component=\"apiserver\",group=\"\",resource=\"pods\",scope=\"namespace\",subresource=\"\",verb=\"LIST\"} 2\n", text, StringComparison.Ordinal);
        Assert.Matches("apiserver_request_duration_seconds_count\\{[^}]*resource=\"pods\"[^}]*verb=\"LIST\"\\} 2\n", text);
        // The request for the metrics is counted too.
        Assert.Contains("apiserver_current_inflight_requests{request_kind=\"readOnly\"} ", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_for_unknown_resources_create_no_new_metrics()
    {
        await ApiFixture.SendAsync(api.Client(), HttpMethod.Get, "/apis/invented/v1/nonsense", null, HttpStatusCode.Forbidden);

        Assert.DoesNotContain("nonsense", await api.Admin.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/history/99999999/api/v1/nonsense", HttpStatusCode.GatewayTimeout)]
    [InlineData("/history/99999999/apis/nonsense/v1/pods", HttpStatusCode.GatewayTimeout)]
    [InlineData("/history/30d/api/v1/namespaces/default/pods/p/nonsense", HttpStatusCode.Gone)]
    public async Task Only_served_resources_become_labels_whatever_the_answer(string path, HttpStatusCode code)
    {
        await api.GetAsync(path, code);

        string metrics = await MetricsAsync(api, text => text.Contains($"total{{code=\"{(int)code}\"", StringComparison.Ordinal));
        Assert.DoesNotContain("nonsense", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_for_an_unknown_resource_creates_no_new_metric_if_the_client_disconnects_before_the_answer()
    {
        var slow = new ApiFixture { Limits = new ApiLimits { WriteTimeout = TimeSpan.FromMinutes(1) } };
        await slow.InitializeAsync();
        try
        {
            HttpClient client = slow.Client(slow.Authority.Issue("mallory", "guests"));
            // Without a leader, a refusal waits for a fresh state.
            slow.Queen.Fault = QueenCode.NoLeader;
            using var leaving = new CancellationTokenSource();
            Task<HttpResponseMessage> request = client.GetAsync(
                new Uri("/apis/invented/v1/nonsense", UriKind.Relative), leaving.Token);
            // The request for the metrics is counted too.
            await UntilAsync(text => text.Contains("requests{request_kind=\"readOnly\"} 2\n", StringComparison.Ordinal));
            await leaving.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);

            await UntilAsync(text => text.Contains("requests{request_kind=\"readOnly\"} 1\n", StringComparison.Ordinal));
            string metrics = await UntilAsync(text => text.Contains("apiserver_request_total{code=\"499\"", StringComparison.Ordinal));
            Assert.DoesNotContain("nonsense", metrics, StringComparison.Ordinal);
        }
        finally
        {
            slow.Queen.Fault = null;
            await slow.DisposeAsync();
        }

        Task<string> UntilAsync(Func<string, bool> reached) => MetricsAsync(slow, reached);
    }

    /// <summary>It was counted and logged as a fault of the server.</summary>
    [Fact]
    public async Task Client_that_cancels_while_it_sends_the_body_is_no_error()
    {
        HttpClient client = api.Client(api.Authority.Issue("hasty", "system:masters"));
        client.DefaultRequestVersion = HttpVersion.Version20;
        client.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        using var leaving = new CancellationTokenSource();
        Task<HttpResponseMessage> request = client.PostAsync(
            new Uri("/api/v1/namespaces/default/secrets", UriKind.Relative), new EndlessContent(), leaving.Token);
        await MetricsAsync(api, text => text.Contains("requests{request_kind=\"mutating\"} 1\n", StringComparison.Ordinal));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);

        string metrics = await MetricsAsync(api, text => text.Contains("requests{request_kind=\"mutating\"} 0\n", StringComparison.Ordinal));
        Assert.DoesNotContain("apiserver_request_total{code=\"500\"", metrics, StringComparison.Ordinal);
        await MetricsAsync(api, text => text.Contains("apiserver_request_total{code=\"499\"", StringComparison.Ordinal));
    }

    private static async Task<string> MetricsAsync(ApiFixture of, Func<string, bool> reached)
    {
        string text = "";
        await Poll.UntilAsync(async () => reached(text = await of.Admin.GetStringAsync("/metrics")), () => $"other metrics than\n{text}");
        return text;
    }

    /// <summary>A body that begins and does not end.</summary>
    private sealed class EndlessContent : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellation)
        {
            await stream.WriteAsync("{"u8.ToArray(), cancellation);
            await stream.FlushAsync(cancellation);
            await Task.Delay(Timeout.Infinite, cancellation);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
