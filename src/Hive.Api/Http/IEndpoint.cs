namespace Hive.Api.Http;

/// <summary>
/// Serves requests after authentication and authorization. Returns false if the path belongs to
/// another endpoint.
/// </summary>
public interface IEndpoint
{
    ValueTask<bool> TryServeAsync(ApiRequest request);
}
