using System.Runtime.InteropServices;
using Hive.Platform;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class NativeHeapTests
{
    [Fact]
    public void Trim_returns_freed_pages_between_blocks_that_are_in_use()
    {
        int page = Environment.SystemPageSize;
        nint[] blocks = [.. Enumerable.Range(0, 200).Select(_ => Marshal.AllocHGlobal(4 * page))];
        foreach (nint block in blocks) Marshal.WriteByte(block, 2 * page, 1);
        nint[] freed = [.. blocks.Where((_, at) => at % 2 == 0)];
        foreach (nint block in freed) Marshal.FreeHGlobal(block);

        NativeHeap.Trim();

        // Other threads may use some of the blocks again.
        int resident = freed.Count(block => IsResident((block / page) + 2));
        foreach (nint block in blocks.Except(freed)) Marshal.FreeHGlobal(block);
        Assert.InRange(resident, 0, freed.Length / 2);
    }

    private static bool IsResident(long pageNumber)
    {
        using var map = File.OpenHandle("/proc/self/pagemap");
        byte[] entry = new byte[sizeof(long)];
        Assert.Equal(entry.Length, RandomAccess.Read(map, entry, pageNumber * entry.Length));
        // The highest bit says that the page is in memory.
        return BitConverter.ToInt64(entry) < 0;
    }
}
