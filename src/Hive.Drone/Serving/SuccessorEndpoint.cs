using System.Text.Json;
using Hive.Drone.Shell;
using Hive.Objects.Contracts;
using Microsoft.AspNetCore.Http;

namespace Hive.Drone.Serving;

/// <summary>Takes the addresses of the running queens from a leader, if this drone has lost its own.</summary>
internal sealed class SuccessorEndpoint(DroneOptions options, Func<bool> hasSession)
{
    /// <summary>Returns 0 if the request was answered, otherwise the HTTP status of the error with its reason.</summary>
    public async Task<(int Code, string Reason)> ServeAsync(HttpContext context)
    {
        if (!HttpMethods.IsPost(context.Request.Method)) return (405, "only POST is allowed here");
        SuccessorNews? news = await TryReadAsync(context);
        if (news is null) return (400, "the body must name the HTTPS addresses of queens, and the branches of gone leaders");

        // Both checks keep a copy of the cluster from taking this drone away from the original.
        if (hasSession()) return (409, "this node has a session with other queens");
        if (!news.IsFromSuccessorOf(options.History.Mark)) return (409, "the caller is no successor of this node's last leader");

        options.LearnQueens(news.Queens);
        return (0, "");
    }

    private static async Task<SuccessorNews?> TryReadAsync(HttpContext context)
    {
        try
        {
            SuccessorNews? news =
                await JsonSerializer.DeserializeAsync(context.Request.Body, SuccessorJson.Default.SuccessorNews, context.RequestAborted);
            if (news is null || news.Queens.Length == 0) return null;

            bool areAddresses = news.Queens.All(queen => queen is { IsAbsoluteUri: true, Scheme: "https" });
            bool areBranches = news.Branches.All(branch => branch is { Id: not 0 });
            return areAddresses && areBranches ? news : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
