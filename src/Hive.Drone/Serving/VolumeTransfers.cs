using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Hive.Drone.Shell;
using Hive.Platform.Certificates;

namespace Hive.Drone.Serving;

/// <summary>
/// Carries the archive of a folder from one drone to another. A queen offers the folder to a node, and then lets
/// that node fetch <c>/transfers/NAME</c>. An offer holds for one call.
/// </summary>
internal sealed class VolumeTransfers(DroneChannel channel, CertificateTrust trust, TimeProvider clock)
{
    private const int BufferBytes = 128 << 10;

    private static readonly TimeSpan OfferLife = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, (string Node, long Made)> _offers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _received = new(StringComparer.Ordinal);

    public void Offer(string folder, string node)
    {
        foreach (var expired in _offers.Where(offer => HasExpired(offer.Value.Made))) _offers.TryRemove(expired);
        _offers[folder] = (node, clock.GetTimestamp());
    }

    /// <summary>Returns true once, for the node to which the folder was offered.</summary>
    public bool TryTakeOffer(string folder, X509Certificate2? caller)
    {
        if (caller is null || !_offers.TryGetValue(folder, out var offer) || HasExpired(offer.Made)) return false;
        bool isOffered = trust.Problem(caller, CertificatePurpose.DroneAsServer(offer.Node)) is null;
        return isOffered && _offers.TryRemove(KeyValuePair.Create(folder, offer));
    }

    /// <summary>Returns the bytes so far. Returns null unless the folder is being fetched.</summary>
    public long? FindReceivedBytes(string folder) => _received.TryGetValue(folder, out long bytes) ? bytes : null;

    /// <summary>Passes the archive of another drone to <paramref name="fill"/>, and returns the status of its answer.</summary>
    public async Task<(int Code, string Reason)> FetchAsync(
        ImageSource source, string folder, Func<PipeReader, Task<(int, string)>> fill, CancellationToken cancellation)
    {
        HttpResponseMessage answer;
        try
        {
            answer = await channel.CallAsync(source, $"/transfers/{Uri.EscapeDataString(folder)}", body: null, cancellation);
        }
        catch (Exception away) when (away is HttpRequestException or IOException or AuthenticationException or OperationCanceledException)
        {
            return (502, $"{source.Node} cannot be reached: {away.GetBaseException().Message}");
        }

        using (answer)
        {
            if (answer.StatusCode != HttpStatusCode.OK) return (502, $"{source.Node} has answered {(int)answer.StatusCode}");
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var pipe = new Pipe();
            Task receiving = ReceiveAsync(answer, folder, pipe.Writer, end.Token);
            try
            {
                return await fill(pipe.Reader);
            }
            finally
            {
                await end.CancelAsync();
                await pipe.Reader.CompleteAsync();
                await receiving;
                _received.TryRemove(folder, out _);
            }
        }
    }

    private bool HasExpired(long made) => clock.GetElapsedTime(made) > OfferLife;

    private async Task ReceiveAsync(HttpResponseMessage answer, string folder, PipeWriter pipe, CancellationToken cancellation)
    {
        try
        {
            Stream archive = await answer.Content.ReadAsStreamAsync(cancellation);
            long total = 0;
            while (await archive.ReadAsync(pipe.GetMemory(BufferBytes), cancellation) is > 0 and int count)
            {
                pipe.Advance(count);
                total += count;
                _received[folder] = total;
                await pipe.FlushAsync(cancellation);
            }
            await pipe.CompleteAsync();
        }
        catch (Exception broken) when (broken is HttpRequestException or IOException or OperationCanceledException)
        {
            await pipe.CompleteAsync(new IOException($"the archive broke off: {broken.Message}"));
        }
    }
}
