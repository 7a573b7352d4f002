namespace Hive.Client.Connections;

/// <summary>
/// Ends a client's reads at other queens when its session moves. Renewals find out within seconds
/// that a queen has failed, whereas a watch cannot tell such a queen from a quiet cluster.
/// </summary>
internal sealed class SessionPlace
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Uri, CancellationTokenSource> _left = [];
    private Uri? _current;

    /// <summary>Cancelled when the session next moves to a queen other than this one.</summary>
    public CancellationToken Left(Uri queen)
    {
        lock (_gate)
        {
            if (!_left.TryGetValue(queen, out CancellationTokenSource? source)) _left[queen] = source = new CancellationTokenSource();
            return source.Token;
        }
    }

    public void RenewedAt(Uri queen)
    {
        lock (_gate)
        {
            if (queen == _current) return;
            _current = queen;
            foreach ((Uri other, CancellationTokenSource source) in _left.Where(pair => pair.Key != queen).ToArray())
            {
                _left.Remove(other);
                _ = source.CancelAsync();
            }
        }
    }
}
