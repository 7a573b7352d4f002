using Hive.Drone.Shell;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;
using Microsoft.AspNetCore.Http;

namespace Hive.Drone.Serving;

/// <summary>
/// Decides who may use a drone's port for more than health checks: queens for everything,
/// administrators for metrics, other drones for images, and users with a token for what their roles
/// let them read. Commands and logs need a queen, so that admission and the audit log see them.
/// </summary>
internal sealed class CallerRules(CertificateTrust trust, IQueenLink link, TokenReviews tokens, HistoryWitness history, string node)
{
    private const string Bearer = "Bearer ";

    /// <summary>
    /// Returns 0 if the caller is allowed, otherwise the HTTP status of the error with its reason.
    /// </summary>
    public async ValueTask<(int Code, string Reason)> JudgeAsync(HttpContext context, string path, CancellationToken cancellation)
    {
        bool forFigures = path == "/metrics" || path.StartsWith("/metrics/", StringComparison.Ordinal);
        if (context.Connection.ClientCertificate is not { } caller)
        {
            string[] subresources =
                forFigures ? ["metrics"] : path switch { "/stats/summary" => ["stats"], "/pods" => ["pods", "proxy"], _ => [] };
            if (subresources.Length == 0) return (401, "only queens can call this; use TLS with the certificate of a queen");
            return TokenOf(context) is { Length: > 0 } token
                ? await tokens.JudgeAsync(token, subresources, cancellation)
                : (401, $"use TLS, and a bearer token of a user who may get nodes/{subresources[0]}");
        }
        if (forFigures && trust.Problem(caller, CertificatePurpose.AdministratorAsClient) is null) return (0, "");
        // The machine's upgrade has no other certificate than the drone's own.
        if (path is "/metrics" or "/runtime-trial" && trust.Problem(caller, CertificatePurpose.DroneAsServer(node)) is null) return (0, "");
        if (path == "/images/content" && trust.Problem(caller, CertificatePurpose.DroneAsClient) is null)
        {
            // Only the queens know whether the node was removed.
            LinkAnswer<string> removal = await link.JudgePeerAsync(node, caller.ExportCertificatePem(), cancellation);
            if (!removal.Ok) return (503, $"the queens cannot be asked about the caller: {removal.Problem}");
            return removal.Value is { Length: > 0 } reason ? (401, reason) : (0, "");
        }
        if (trust.Problem(caller, CertificatePurpose.QueenAsClient) is { } problem) return (403, problem);
        HistoryMark shown = HistoryMark.Parse(context.Request.Headers[HistoryMark.Header]) ?? default;
        // A later epoch may be the rehearsal of a restore. The node follows one only by its own calls.
        bool isOfOtherEpoch = shown.Epoch != history.Mark.Epoch;
        return isOfOtherEpoch ? (403, "this node follows another recovery or restore than the calling queen; see 'hive why'") : (0, "");
    }

    /// <summary>A token that came without TLS does not count.</summary>
    private static string? TokenOf(HttpContext context) =>
        OptionalTls.IsUsed(context.Features) && context.Request.Headers.Authorization.ToString() is var header
            && header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
            ? header[Bearer.Length..].Trim()
            : null;
}
