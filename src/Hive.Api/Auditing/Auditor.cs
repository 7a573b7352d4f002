using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Api.Auditing;

/// <summary>
/// Writes the audit log. Evaluates the policy once for each request, and records its stages.
/// </summary>
internal sealed class Auditor(AuditFile file, AuditPolicy policy, TimeProvider time, ILogger log)
{
    /// <summary>Called after the request was analysed and before anything was done.</summary>
    public void Begin(ApiRequest request, AccessRequest access, DateTimeOffset received)
    {
        AuditDecision decision = Decide(request, request.Authenticated ?? request.User, access);
        request.Audit = decision;
        if (decision.Level == AuditLevel.None) return;
        if (decision.Stages.HasFlag(AuditStages.RequestReceived))
        {
            Write(request, decision with { Level = AuditLevel.Metadata }, AuditStages.RequestReceived, 0, received);
        }
        if (!decision.Stages.HasFlag(AuditStages.ResponseStarted) || !access.IsLong) return;
        request.Http.Response.OnStarting(() =>
        {
            if (request.Http.Response.StatusCode < 400)
            {
                Write(request, decision with { Level = AuditLevel.Metadata }, AuditStages.ResponseStarted,
                    request.Http.Response.StatusCode, received);
            }
            return Task.CompletedTask;
        });
    }

    /// <summary>Called after the response was sent.</summary>
    /// <param name="access">The requested access, for requests that ended before <see cref="Begin"/>.</param>
    /// <param name="failed">True if an unexpected error ended the request.</param>
    public void End(ApiRequest request, AccessRequest access, DateTimeOffset received, bool failed)
    {
        int code = request.Http.Response.StatusCode;
        AuditDecision decision = request.Audit ?? Decide(request, request.User, access);
        if (policy.RecordsRefusals && code is 401 or 403 && decision.Level == AuditLevel.None)
        {
            decision = decision with { Level = AuditLevel.Metadata };
        }
        AuditStages stage = failed ? AuditStages.Panic : AuditStages.ResponseComplete;
        if (decision.Level != AuditLevel.None && decision.Stages.HasFlag(stage)) Write(request, decision, stage, code, received);
    }

    private AuditDecision Decide(ApiRequest request, Caller user, AccessRequest access) =>
        request.Route is { } route ? policy.Decide(user, access, route.Audit, request.Subject) : policy.Decide(user, access);

    /// <summary>
    /// If the audit log cannot be written, the error is logged, and the response is not affected.
    /// </summary>
    private void Write(ApiRequest request, AuditDecision decision, AuditStages stage, int code, DateTimeOffset received)
    {
        try
        {
            file.Append(AuditRecord.Write(request, decision, stage, code, received, time.GetUtcNow()));
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            log.LogError(failure, "Cannot write to the audit log; the entry for {Method} {Path} is missing",
                request.Http.Request.Method, request.Path);
        }
    }
}
