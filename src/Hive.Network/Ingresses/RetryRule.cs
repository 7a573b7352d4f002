using Microsoft.AspNetCore.Http;

namespace Hive.Network.Ingresses;

/// <summary>
/// Decides whether a failed request goes to a pod again. It is the only layer that repeats requests,
/// because <see cref="AnswerStream"/> keeps the HTTP client from doing so. Pure.
/// </summary>
/// <param name="pods">The number of pods that may be tried.</param>
internal struct RetryRule(string method, int pods)
{
    /// <summary>A pod may close several idle connections at the same moment.</summary>
    private const int MostStaleConnections = 3;

    private int _attempts, _staleConnections;

    /// <summary>The place of the pod that gets the next attempt.</summary>
    public readonly int Pod => _attempts % pods;

    /// <summary>Returns true if the request gets another attempt. Its body must be unread.</summary>
    public bool TryAgainAfter(Exception? failure)
    {
        bool hasNotArrived = failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
        var unanswered = failure?.InnerException as UnansweredException;
        if (!hasNotArrived && (unanswered is null || !IsIdempotent(method))) return false;

        // As in nginx, the end of a connection that has served before does not use up an attempt.
        if (unanswered is { WasReused: true } && _staleConnections < MostStaleConnections) _staleConnections++;
        _attempts++;
        return _attempts - _staleConnections < pods;
    }

    /// <summary>RFC 9110, 9.2.2.</summary>
    private static bool IsIdempotent(string method) =>
        HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method)
        || HttpMethods.IsTrace(method) || HttpMethods.IsPut(method) || HttpMethods.IsDelete(method);
}
