using Hive.Client.Streams;

namespace Hive.Drone.Serving.Streams;

/// <summary>Sends a command's output to its client, and drops it after the client has left, so that the command can finish.</summary>
internal sealed class LingeringOutput(Stream client, CancellationToken gone) : DuplexStream
{
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            if (!gone.IsCancellationRequested) await client.WriteAsync(buffer, cancellationToken);
        }
        catch (Exception left) when (left is IOException or OperationCanceledException && gone.IsCancellationRequested)
        {
            // The client has left during this write.
        }
    }
}
