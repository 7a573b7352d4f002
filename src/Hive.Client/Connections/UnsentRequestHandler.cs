namespace Hive.Client.Connections;

/// <summary>
/// Reports a connection error if a request fails before its <see cref="RequestBody"/> has begun, so that a write
/// can go to the next queen. A connection can end after the framework has chosen it, and before it has sent anything.
/// The framework reports that in the same way as a lost answer.
/// </summary>
internal sealed class UnsentRequestHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException failure) when (IsUnsent(request, failure))
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, failure.Message, failure);
        }
    }

    private static bool IsUnsent(HttpRequestMessage request, HttpRequestException failure) =>
        QueenPool.MayBeSent(failure) && request.Content is RequestBody { HasBegun: false };
}
