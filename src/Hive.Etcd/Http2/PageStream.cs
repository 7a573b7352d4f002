using System.IO.Pipelines;
using System.Net;
using DotNext.IO;
using Hive.Etcd.Budgets;
using Hive.Etcd.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Etcd.Http2;

/// <summary>
/// A request for a page or the JSON gateway over HTTP/2. Such requests are rare, so they use the
/// same code as on the framework's server.
/// </summary>
internal sealed class PageStream(
    EtcdApplication application, ClientConnection client, Http2Connection connection, int id, RequestHeaders headers, EtcdLimits limits)
    : Http2Stream(connection, id, headers, limits), IHttpRequestLifetimeFeature, ITlsConnectionFeature, IThreadPoolWorkItem
{
    private readonly ByteBuffer _made = new();
    private Response? _response;
    private byte[]? _head;

    public CancellationToken RequestAborted
    {
        get => Gone;
        set => throw new NotSupportedException();
    }

    public System.Security.Cryptography.X509Certificates.X509Certificate2? ClientCertificate
    {
        get => client.Certificate;
        set => throw new NotSupportedException();
    }

    protected override ReadOnlySpan<byte> Head => _head ??= _response!.MakeHead();

    protected override bool IsReady => HasWholeRequest || IsOverBudget || Headers.IsTooLarge;

    public override void Begin() => client.Calls.Add(this);

    public void Execute() => client.Observe(ServeAsync());

    public void Abort() => Reset(Http2Error.Cancel);

    public Task<System.Security.Cryptography.X509Certificates.X509Certificate2?> GetClientCertificateAsync(
        CancellationToken cancellationToken) =>
        Task.FromResult(client.Certificate);

    private async Task ServeAsync()
    {
        _response = new Response();
        if (Headers.IsTooLarge || IsOverBudget)
        {
            _response.StatusCode = Headers.IsTooLarge
                ? StatusCodes.Status431RequestHeaderFieldsTooLarge
                : StatusCodes.Status429TooManyRequests;
            Finish(_made, []);
            return;
        }
        var body = new StreamResponseBodyFeature(OpenResponse());
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(MakeRequest());
        features.Set<IHttpResponseFeature>(_response);
        features.Set<IHttpResponseBodyFeature>(body);
        features.Set<IHttpRequestLifetimeFeature>(this);
        features.Set<IHttpConnectionFeature>(new HttpConnectionFeature
        {
            RemoteIpAddress = client.RemoteEndPoint?.Address,
            RemotePort = client.RemoteEndPoint?.Port ?? 0,
        });
        if (client.IsSecure) features.Set<ITlsConnectionFeature>(this);
        features.Set(client.Budget);
        features.Set(client.Identity);
        var context = new DefaultHttpContext(features);
        try
        {
            await application.ProcessRequestAsync(context);
            await body.CompleteAsync();
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // The client disconnected before its answer was complete.
            Reset(Http2Error.Cancel);
            return;
        }
        Finish(_made, []);
    }

    private HttpRequestFeature MakeRequest()
    {
        var cut = Headers.Path.IndexOf('?', StringComparison.Ordinal);
        var request = new HttpRequestFeature
        {
            Method = Headers.Method,
            Scheme = Headers.Scheme,
            Protocol = HttpProtocol.Http2,
            Path = WebUtility.UrlDecode(cut < 0 ? Headers.Path : Headers.Path[..cut]),
            QueryString = cut < 0 ? "" : Headers.Path[cut..],
            RawTarget = Headers.Path,
            Body = new MemoryStream(Body.Written.ToArray(), writable: false),
        };
        foreach (var field in Headers.Regular) request.Headers.Append(field.Name, field.Value);
        if (Headers.Authority.Length > 0) request.Headers.Host = Headers.Authority;
        return request;
    }

    /// <summary>Status and headers of the response.</summary>
    private sealed class Response : HttpResponseFeature
    {
        private bool _hasStarted;

        public override bool HasStarted => _hasStarted;

        public byte[] MakeHead()
        {
            _hasStarted = true;
            using var block = new ByteBuffer();
            HeaderWriter.WriteStatus(block, StatusCode);
            foreach (var (name, values) in Headers)
                foreach (var value in values) HeaderWriter.Write(block, name, value ?? "");
            return block.Written.ToArray();
        }
    }

    /// <summary>The response's body. Only an asynchronous flush sends what was written.</summary>
    private Stream OpenResponse() => Stream.CreateWritable(
        static (ReadOnlySpan<byte> bytes, PageStream page) => page._made.Append(bytes), this,
        flush: static _ => { }, flushAsync: static (page, cancellation) => page.SendAsync(page._made, cancellation).AsTask());
}
