using System.Diagnostics;
using Hive.Api.Callers;
using Hive.Platform;

namespace Hive.Api.Http;

/// <summary>
/// The trace span of one request. A client's <c>traceparent</c> header sets its parent. Watches
/// have no span, because they last for hours.
/// </summary>
internal readonly struct RequestTrace : IDisposable
{
    private readonly ApiRequest? _request;
    private readonly Activity? _span;

    private RequestTrace(ApiRequest request, Activity? span) => (_request, _span) = (request, span);

    public static RequestTrace Begin(ApiRequest request, AccessRequest access)
    {
        if (!Tracing.Source.HasListeners() || access.Verb == "watch") return default;
        // The framework's own span is not exported. Spans below it would have no visible parent.
        Activity.Current = null;
        ActivityContext.TryParse(request.Http.Request.Headers.TraceParent, request.Http.Request.Headers.TraceState, isRemote: true,
            out ActivityContext parent);
        string name = access.IsResource ? $"{access.Verb} {access.Resource}" : access.Verb;
        Activity? span = Tracing.Source.StartActivity(name, ActivityKind.Server, parent);
        span?.SetTag("http.request.method", request.Http.Request.Method).SetTag("url.path", request.Path)
            .SetTag("user_agent.original", request.Http.Request.Headers.UserAgent.ToString());
        return new RequestTrace(request, span);
    }

    public void Dispose()
    {
        if (_span is null || _request is null) return;
        int code = _request.Http.Response.StatusCode;
        _span.SetTag("http.response.status_code", code);
        if (code >= 500) _span.SetStatus(ActivityStatusCode.Error);
        _span.Dispose();
    }
}
