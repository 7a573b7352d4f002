using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Protocol;

/// <summary>Reads a complete request body, up to the size limit.</summary>
public static class RequestBody
{
    /// <summary>
    /// Returns error 413 if the body has more than <paramref name="most"/> bytes, if possible
    /// before reading it. Returns 408 if it does not arrive in time.
    /// </summary>
    /// <exception cref="ConnectionAbortedException">The client has cancelled the request.</exception>
    public static async ValueTask<Outcome<byte[]>> ReadAsync(
        HttpContext context, int most, TimeSpan timeout, Func<long, bool> tryReserve, CancellationToken cancellation)
    {
        if (context.Request.ContentLength > most) return StatusErrors.TooLarge(most);
        if (!tryReserve(context.Request.ContentLength ?? 0)) return StatusErrors.Overloaded;
        PipeReader reader = context.Request.BodyReader;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        ending.CancelAfter(timeout);
        try
        {
            while (true)
            {
                ReadResult read = await reader.ReadAsync(ending.Token);
                bool isTooLarge = read.Buffer.Length > most;
                if (isTooLarge || !tryReserve(read.Buffer.Length))
                {
                    reader.AdvanceTo(read.Buffer.End);
                    return isTooLarge ? StatusErrors.TooLarge(most) : StatusErrors.Overloaded;
                }
                if (read.IsCompleted)
                {
                    byte[] body = read.Buffer.ToArray();
                    reader.AdvanceTo(read.Buffer.End);
                    return body;
                }
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return StatusErrors.BodyTooSlow(timeout);
        }
        catch (BadHttpRequestException broken)
        {
            return StatusErrors.BadRequest($"the body could not be read: {broken.Message}");
        }
        catch (IOException gone)
        {
            throw new ConnectionAbortedException(gone.Message, gone);
        }
    }
}
