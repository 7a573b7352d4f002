namespace Hive.Api.Http;

/// <summary>
/// Bounds the bytes of all large request bodies in progress, because decoding and admission need
/// several times their size. A request does not wait for room: its unread data would block the other
/// requests of its connection.
/// </summary>
internal sealed class BodyBudget(ApiLimits limits)
{
    private long _bytes;

    /// <summary>Reserves the bytes of a body. Returns what must be released, or null if there is no room.</summary>
    public long? TryTake(long bytes)
    {
        if (bytes <= limits.AnonymousBodyBytes) return 0;
        if (Interlocked.Add(ref _bytes, bytes) <= limits.BodiesBytes) return bytes;
        Release(bytes);
        return null;
    }

    public void Release(long bytes)
    {
        if (bytes > 0) Interlocked.Add(ref _bytes, -bytes);
    }
}
