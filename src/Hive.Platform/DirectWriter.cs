using Hive.Primitives;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>
/// Writes with O_DIRECT and O_DSYNC, so that the data is on the device when the write returns. For a
/// small write this takes less time than the page cache and a sync. The device needs whole blocks, so
/// the content in front of the data is written again, as the page cache does too. Handles one file at
/// a time, because only the newest segment of the log is written.
/// </summary>
internal sealed class DirectWriter
{
    private const int BlockBytes = 4096;

    /// <summary>Larger writes use the page cache, because the copy to aligned memory would cost more than it saves.</summary>
    private const int MostBytes = 256 * 1024;

    private readonly Lock _gate = new();
    private readonly Memory<byte> _blocks = AlignedBlocks();
    private SafeFileHandle? _file;
    private SafeFileHandle? _direct;
    private bool _isUnable;

    // Offset of the block at the start of the buffer: the last one that was written. -1 if there is none.
    private long _held = -1;

    /// <summary>Writes all bytes durably. Null if this is not possible; then the caller uses the page cache.</summary>
    /// <param name="blankFrom">The file is known to contain only zeros from here on.</param>
    public DiskStatus? Write(SafeFileHandle file, string path, long offset, ReadOnlySpan<byte> bytes, long blankFrom)
    {
        lock (_gate)
        {
            long first = offset & -BlockBytes;
            int lead = (int)(offset - first), end = lead + bytes.Length;
            int whole = (end + BlockBytes - 1) & -BlockBytes, last = whole - BlockBytes;
            if (_isUnable || bytes.Length > MostBytes || first + whole > RandomAccess.GetLength(file) || !Begin(file, path)) return null;

            Span<byte> blocks = _blocks.Span[..whole];
            if (_held != first) Fill(blocks[..BlockBytes], first, blankFrom);
            _held = -1;
            if (last > 0) Fill(blocks[last..], first + last, blankFrom);
            bytes.CopyTo(blocks[lead..]);
            if (TryWrite(first, blocks, path) is not { } status) return null;
            if (status != DiskStatus.Ok) return status;
            if (last > 0) blocks[last..].CopyTo(blocks);
            _held = first + last;
            return DiskStatus.Ok;
        }
    }

    /// <summary>Closes the file, because it is written through the page cache or was closed by its owner.</summary>
    public void Forget(SafeFileHandle file)
    {
        lock (_gate)
        {
            if (ReferenceEquals(file, _file)) Close();
        }
    }

    private bool Begin(SafeFileHandle file, string path)
    {
        if (ReferenceEquals(file, _file)) return true;
        Close();
        // The file may have been deleted, or there may be no free descriptor. The next write tries again.
        _direct = Libc.OpenDirect(path, out bool isSupported);
        _isUnable = !isSupported;
        _file = _direct is null ? null : file;
        return _direct is not null;
    }

    private DiskStatus? TryWrite(long offset, ReadOnlySpan<byte> blocks, string path)
    {
        try
        {
            return Libc.Write(_direct!, offset, blocks, path);
        }
        catch (IOException refused) when (refused.HResult == Libc.InvalidArgument)
        {
            // The device needs larger blocks.
            Close();
            _isUnable = true;
            return null;
        }
    }

    private void Fill(Span<byte> block, long offset, long blankFrom)
    {
        int read = 0;
        while (offset + read < blankFrom && read < BlockBytes
            && RandomAccess.Read(_file!, block[read..], offset + read) is > 0 and var more)
        {
            read += more;
        }
        block[read..].Clear();
    }

    private void Close()
    {
        _direct?.Dispose();
        (_direct, _file, _held) = (null, null, -1);
    }

    private static Memory<byte> AlignedBlocks()
    {
        byte[] room = GC.AllocateUninitializedArray<byte>(MostBytes + 3 * BlockBytes, pinned: true);
        long address = System.Runtime.InteropServices.Marshal.UnsafeAddrOfPinnedArrayElement(room, 0);
        return room.AsMemory((int)(-address & (BlockBytes - 1)));
    }
}
