using System.Collections.Concurrent;
using System.Net.Security;

namespace Hive.Client.Connections;

/// <summary>
/// Continues a TLS handshake after its request has given up, and gives the connection to the next
/// request. Otherwise a queen with many waiting clients would begin each handshake too late, and finish none.
/// </summary>
internal sealed class Handshakes
{
    /// <summary>A queen allows a handshake as much time.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Handshake> _kept = new(StringComparer.Ordinal);

    /// <param name="key">The same for all requests that can use the same connection.</param>
    /// <param name="dial">Opens a connection. Each attempt dials again until that succeeds.</param>
    /// <param name="secure">Starts TLS, and closes the connection if that fails.</param>
    public async ValueTask<Stream> ConnectAsync(
        string key, Func<ValueTask<Stream>> dial, Func<Stream, Task<SslStream>> secure, CancellationToken cancellation)
    {
        if (!_kept.TryRemove(key, out Handshake? handshake) || handshake.IsUseless)
        {
            Stream connection = await dial();
            handshake = new Handshake(connection, secure(connection));
        }
        try
        {
            return await handshake.Secured.WaitAsync(cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            _ = KeepAsync(key, handshake);
            throw;
        }
    }

    /// <summary>Closes the connection unless a request takes it in time.</summary>
    private async Task KeepAsync(string key, Handshake handshake)
    {
        handshake.Expiry ??= Task.Delay(KeptFor);
        if (_kept.TryAdd(key, handshake))
        {
            await handshake.Expiry;
            if (!_kept.TryRemove(KeyValuePair.Create(key, handshake))) return;
        }
        await handshake.CloseAsync();
    }

    private sealed class Handshake(Stream connection, Task<SslStream> secured)
    {
        public Task<SslStream> Secured { get; } = secured;

        public Task? Expiry { get; set; }

        /// <summary>The queen may have returned since the failure, so the next request does not inherit it.</summary>
        public bool IsUseless => Secured.Exception is not null || Secured.IsCanceled;

        public async Task CloseAsync()
        {
            await connection.DisposeAsync();
            await ((Task)Secured).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Secured.IsCompletedSuccessfully) await (await Secured).DisposeAsync();
        }
    }
}
