using System.Text;
using Hive.Drone.Runtimes;

namespace Hive.Drone.Shell;

/// <summary>
/// Reads the end of a container's log. It is shown in the status of a container that failed without
/// a termination message.
/// </summary>
internal static class LastWordsReader
{
    /// <param name="within">Maximum time for the whole log, if it is not the usual one.</param>
    public static async Task<string> ReadAsync(
        IContainerRuntime runtime, string runtimeId, CancellationToken cancellation, TimeSpan? within = null)
    {
        using var text = new MemoryStream();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(within ?? DroneLimits.EngineLook);
        try
        {
            await foreach (LogLine line in runtime.ReadLogAsync(runtimeId, follow: false, DroneLimits.LastLogLines, limit.Token))
            {
                text.Write(line.Text.Span);
                if (line.Whole) text.WriteByte((byte)'\n');
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The engine does not continue the log. The container's end must be processed all the same.
        }
        ReadOnlySpan<byte> bytes = text.GetBuffer().AsSpan(0, (int)text.Length);
        return Encoding.UTF8.GetString(bytes.Length > DroneLimits.LastLogBytes ? bytes[^DroneLimits.LastLogBytes..] : bytes);
    }
}
