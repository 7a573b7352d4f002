using System.Net;
using System.Net.Sockets;
using Hive.Client.Etcd;

namespace Hive.Commands.Members;

/// <summary>Watches a queen end after its removal.</summary>
internal static class RemovedMember
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(200), Patience = TimeSpan.FromSeconds(10);

    /// <summary>Returns true when its client port refuses connections.</summary>
    public static async Task<bool> AwaitEndAsync(EtcdMember member, CancellationToken cancellation)
    {
        if (member.ClientUrls is not [var first, ..] || !Uri.TryCreate(first, UriKind.Absolute, out Uri? url)) return false;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        try
        {
            while (true)
            {
                Stream connection = await Dialing.ConnectAsync(new DnsEndPoint(url.IdnHost, url.Port), limit.Token);
                await connection.DisposeAsync();
                await Task.Delay(Round, limit.Token);
            }
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
