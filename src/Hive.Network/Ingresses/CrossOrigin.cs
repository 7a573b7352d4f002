using Hive.Objects;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Hive.Network.Ingresses;

/// <summary>Gives answers the headers of CORS. They replace those of the pod.</summary>
internal static class CrossOrigin
{
    private static readonly CorsService Writer = new(Options.Create(new CorsOptions()), NullLoggerFactory.Instance);

    /// <summary>Returns the answer to a preflight request, which browsers send without credentials. Null for other requests.</summary>
    public static OwnAnswer? Apply(HttpContext context, CorsRules rules)
    {
        HttpRequest request = context.Request;
        string? allowed = rules.Allow(request.Headers.Origin.ToString());
        var result = new CorsResult
        {
            IsPreflightRequest = HttpMethods.IsOptions(request.Method) && request.Headers.AccessControlRequestMethod.Count > 0,
            IsOriginAllowed = allowed is not null,
            AllowedOrigin = allowed,
            SupportsCredentials = rules.AllowsCredentials,
            PreflightMaxAge = TimeSpan.FromSeconds(rules.Seconds),
        };
        foreach (string method in rules.Methods) result.AllowedMethods.Add(method);
        foreach (string header in rules.Headers) result.AllowedHeaders.Add(header);
        foreach (string header in rules.Exposed) result.AllowedExposedHeaders.Add(header);
        context.Response.OnStarting(() =>
        {
            context.Response.Headers.Remove(CorsConstants.AccessControlAllowOrigin);
            context.Response.Headers.Remove(CorsConstants.AccessControlAllowCredentials);
            if (allowed != "*") context.Response.Headers.Append("Vary", CorsConstants.Origin);
            Writer.ApplyResult(result, context.Response);
            return Task.CompletedTask;
        });
        return result.IsPreflightRequest ? new(StatusCodes.Status204NoContent, "") : null;
    }
}
