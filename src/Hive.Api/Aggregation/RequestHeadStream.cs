using DotNext.IO;

namespace Hive.Api.Aggregation;

/// <summary>
/// Splits header values that were joined with <see cref="Separator"/> into separate header lines.
/// The framework's HTTP client joins all values of a header with commas, and Go servers then read
/// them as one value: a user with two groups would seem to be in one group with a comma in its
/// name. Use it for connections with a single request.
/// </summary>
internal sealed class RequestHeadStream(Stream connection) : ModernStream
{
    /// <summary>Marks the end of a line. The name of the next header must follow.</summary>
    public const char Separator = '\u0001';

    private const int EndOfHead = 0x0D0A0D0A;

    private int _last;
    private bool _isPastHead;

    public override bool CanRead => true;
    public override bool CanWrite => true;
    public override bool CanSeek => false;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        connection.WriteAsync(Lines(buffer), cancellationToken);

    public override void Write(ReadOnlySpan<byte> buffer) => connection.Write(Lines(buffer.ToArray()).Span);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        connection.ReadAsync(buffer, cancellationToken);

    public override int Read(Span<byte> buffer) => connection.Read(buffer);

    public override Task FlushAsync(CancellationToken cancellationToken) => connection.FlushAsync(cancellationToken);

    public override void Flush() => connection.Flush();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override ValueTask DisposeAsync() => connection.DisposeAsync();

    protected override void Dispose(bool disposing)
    {
        if (disposing) connection.Dispose();
        base.Dispose(disposing);
    }

    private ReadOnlyMemory<byte> Lines(ReadOnlyMemory<byte> buffer)
    {
        if (_isPastHead) return buffer;
        var lines = new List<byte>(buffer.Length + 64);
        ReadOnlySpan<byte> given = buffer.Span;
        for (int at = 0; at < given.Length; at++)
        {
            if (given[at] == Separator) lines.AddRange("\r\n"u8);
            else lines.Add(given[at]);
            _last = (_last << 8) | given[at];
            if (_last != EndOfHead) continue;
            _isPastHead = true;
            lines.AddRange(given[(at + 1)..]);
            break;
        }
        return lines.ToArray();
    }
}
