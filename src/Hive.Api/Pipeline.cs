using System.Diagnostics;
using Hive.Api.Authentication;
using Hive.Api.Authentication.Oidc;
using Hive.Api.Auditing;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Dashboard;
using Hive.Api.Fairness;
using Hive.Api.Health;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Metrics;
using Hive.Api.Protocol;
using Hive.Api.Queues;
using Hive.Api.Rollbacks;
using Hive.Api.Storage;
using Hive.Queen;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Hive.Api;

/// <summary>
/// Processes every request in these steps: path, authentication, waiting for a slot, authorization,
/// accounting, endpoint. This is the only place that catches unexpected exceptions. They are logged,
/// and the client gets status 500.
/// </summary>
internal sealed class Pipeline(
    Authenticator authenticator, Impersonation impersonation, FairShares shares, Authorizer authorizer, StoreClient store,
    IQueen queen, CopyEndpoint copies, IReadOnlyList<IEndpoint> endpoints,
    ServedResources served, ApiLimits limits, HistoryGate history,
    RequestMetrics metrics, Auditor? audit, TimeProvider time, ILogger log, CancellationToken stopping)
{
    private readonly BodyBudget _bodies = new(limits);
    private readonly Lanes _lanes = new(limits);

    public async Task HandleAsync(HttpContext http)
    {
        await using var lifetime = new RequestLifetime(queen.Alarm, http.RequestAborted, stopping);
        if (stopping.IsCancellationRequested && !HttpProtocol.IsHttp2(http.Request.Protocol)) http.Response.Headers.Connection = "close";
        WebSocketRequests.Normalize(http);
        string path = http.Request.Path.Value ?? "/";
        if (path.Length > 1) path = path.TrimEnd('/');
        ClusterCopy? copy = ClusterCopy.Split(ref path);
        var request = new ApiRequest(http, path.Length == 0 ? "/" : path, limits, lifetime.Token)
        {
            Copy = copy,
            Bodies = _bodies,
            Lifetime = lifetime,
            JudgedAt = queen.Store.Revision,
        };
        if (request.Target is null) request.Route = Routes.Find(request.Path);
        long start = Stopwatch.GetTimestamp();
        DateTimeOffset received = time.GetUtcNow();
        bool failed = false, isGone = false;
        try
        {
            await ServeAsync(request, received);
        }
        catch (OperationCanceledException) when (request.Cancellation.IsCancellationRequested)
        {
            await EndCancelledAsync(request, http.RequestAborted.IsCancellationRequested);
        }
        catch (Exception gone) when (
            gone is ConnectionAbortedException || (gone is IOException && http.RequestAborted.IsCancellationRequested))
        {
            isGone = true;
            log.LogDebug(gone, "The client of {Method} {Path} disconnected", http.Request.Method, path);
        }
        catch (BadHttpRequestException broken)
        {
            if (!http.Response.HasStarted) await request.RefuseAsync(StatusErrors.BadRequest(broken.Message));
        }
        catch (UndecryptableObjectException unreadable)
        {
            log.LogError("{Method} {Path}: {Problem}", http.Request.Method, path, unreadable.Message);
            if (http.Response.HasStarted) http.Abort();
            else await request.RefuseAsync(StatusErrors.Internal(unreadable.Message));
        }
        catch (Exception bug)
        {
            failed = true;
            log.LogError(bug, "{Method} {Path} failed unexpectedly", http.Request.Method, path);
            if (http.Response.HasStarted) http.Abort();
            else await request.RefuseAsync(StatusErrors.Internal("an unexpected error; see the log of this queen"));
        }
        finally
        {
            if (http.Response.StatusCode == 503 && queen.Alarm.Stall.IsOutdated) SendOn(http);
            request.Release();
            bool unanswered = (isGone || http.RequestAborted.IsCancellationRequested) && !http.Response.HasStarted;
            metrics.End(request, unanswered ? RequestMetrics.ClientGone : http.Response.StatusCode, Stopwatch.GetElapsedTime(start));
            audit?.End(request, request.Access ?? RequestedAccess.Describe(request), received, failed);
        }
    }

    private async ValueTask ServeAsync(ApiRequest request, DateTimeOffset received)
    {
        history.Announce(request);
        bool needsState = store.IsRebuilding && !HealthEndpoint.Handles(request.Path) && request.Path is not ("/version" or "/metrics");
        if (needsState && !(await store.FreshAsync(request.Cancellation)).TryGet(out _, out StatusError? unready))
        {
            await request.RefuseAsync(unready);
            return;
        }
        Outcome<Caller> who = await authenticator.AuthenticateAsync(request);
        if (!who.TryGet(out Caller? user, out StatusError? error))
        {
            await request.RefuseAsync(error);
            return;
        }
        request.Authenticated = request.User = user;
        if (!impersonation.Apply(request, user).TryGet(out user, out error))
        {
            await request.RefuseAsync(error);
            return;
        }
        request.User = user;
        bool isForPages = DashboardEndpoint.Handles(request.Path) || request.Path == LoginEndpoint.Path;
        if (!user.IsAuthenticated && request.Http.Request.Headers.Origin.Count > 0 && !isForPages)
        {
            // A web page that a user opens on this machine could otherwise submit tasks, because it would count as a local caller.
            await request.RefuseAsync(StatusErrors.WebPage);
            return;
        }
        if (user.IsAuthenticated) request.Http.Features.Get<IAuthenticatedConnection>()?.Authenticated(user.Name);
        if (await history.AdmitAsync(request) is { } ofAnotherHistory)
        {
            await request.RefuseAsync(ofAnotherHistory);
            return;
        }
        if (HealthEndpoint.Handles(request.Path))
        {
            await AnswerAsync(request, received);
            return;
        }
        using RequestPlace? place = await shares.EnterAsync(request);
        request.Place = place;
        if (place is null) await request.RefuseAsync(StatusErrors.Overloaded);
        else await AnswerAsync(request, received);
    }

    private async ValueTask AnswerAsync(ApiRequest request, DateTimeOffset received)
    {
        Caller user = request.User;
        AccessRequest access = RequestedAccess.Describe(request);
        request.Access = access;
        using var trace = RequestTrace.Begin(request, access);
        metrics.Begin(access);
        StatusError? malformed = ReadRoute(request);
        audit?.Begin(request, access, received);
        var permit = new RevocablePermit(request, access, authorizer, queen.Store);
        (AccessRequest judged, AccessVerdict verdict) = permit.Decide();
        if (!verdict.Allowed && user.IsAuthenticated)
        {
            // A role or a binding may just have been written through another queen. So access is refused only after checking a
            // fresh state.
            await store.FreshAsync(request.Cancellation);
            (judged, verdict) = permit.Decide();
        }
        request.Verdict = verdict;
        if (!verdict.Allowed)
        {
            bool nobody = !user.IsAuthenticated && !request.IsSecure;
            await request.RefuseAsync(nobody ? StatusErrors.Unauthorized
                with
            { Message = "Unauthorized: credentials are accepted only over TLS" } : judged.Forbidden(user.Name, verdict.Why));
            return;
        }
        if (malformed is not null)
        {
            await request.RefuseAsync(malformed);
            return;
        }
        request.Permit = permit;
        request.Account = new RequestAccount(request, _lanes, authorizer.IsAdministrator(user), time);
        if (request.Account.IsMetered && access.IsResource)
        {
            request.Account.MakeCurrent();
            await request.Account.AdmitStoredAsync(RequestWeight.OfStored(request, access, served.Current, queen.Store.Snapshot()));
        }
        if (await copies.TryServeAsync(request)) return;
        // The last endpoint answers unknown paths.
        foreach (IEndpoint room in request.Target is null && request.Route is null ? [endpoints[^1]] : endpoints)
        {
            if (await room.TryServeAsync(request)) return;
        }
        await request.RefuseAsync(StatusErrors.PageNotFound);
    }

    /// <summary>Checks the method, and finds the object that the request names. Only an allowed caller gets the error.</summary>
    private StatusError? ReadRoute(ApiRequest request)
    {
        if (request is not { Route: { } route, Copy: null }) return null;
        if (!route.Takes(request.Http.Request.Method)) return StatusErrors.MethodNotAllowed;
        if (route.Subject is null) return null;
        if (route.Subject(request, served.Current).TryGet(out RouteSubject? subject, out StatusError? error)) request.Subject = subject;
        return error;
    }

    /// <summary>
    /// Closes the connection after its current requests. A client behind a Service or a load balancer
    /// reaches another queen only with a new one. Hive's own clients know all queens, and their
    /// handshakes would delay an election.
    /// </summary>
    private static void SendOn(HttpContext http)
    {
        if (http.Request.Headers.UserAgent.ToString().StartsWith("hive/", StringComparison.Ordinal)) return;
        if (!HealthEndpoint.Handles(http.Request.Path)) http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
    }

    private async ValueTask EndCancelledAsync(ApiRequest request, bool clientGone)
    {
        if (clientGone || request.Http.Response.HasStarted) return;
        StatusError? reason = request.Lifetime?.Revoked ?? StatusErrors.Outdated(queen.Alarm.Stall);
        await request.RefuseAsync(reason ?? StatusErrors.Unavailable("this queen is stopping"));
    }
}
