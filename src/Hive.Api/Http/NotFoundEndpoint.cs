using Hive.Api.Protocol;

namespace Hive.Api.Http;

/// <summary>The last endpoint. Answers unknown paths with the list of known ones.</summary>
public sealed class NotFoundEndpoint(Func<byte[]> paths) : IEndpoint
{
    private static readonly StatusError NoComponentPages =
        new(404, "NotFound", "Hive serves neither /statusz nor /flagz; use `hive status` and `hive config get`");

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path.StartsWith("/api", StringComparison.Ordinal)) return false;
        if (request.Path is "/statusz" or "/flagz") await request.RefuseAsync(NoComponentPages);
        else await request.AnswerJsonAsync(404, paths());
        return true;
    }
}
