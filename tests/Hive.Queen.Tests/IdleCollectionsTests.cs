using Hive.Platform;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class IdleCollectionsTests
{
    private const long MiB = 1 << 20;

    [Fact]
    public void Heap_that_does_not_grow_is_collected_again_with_doubling_pauses() =>
        Assert.Equal([0, 70, 210, 490, 1050, 2170, 3370], Collections(_ => 100 * MiB));

    [Fact]
    public void Growth_is_collected_at_once_and_starts_the_pauses_anew() =>
        Assert.Equal([0, 70, 210, 300, 370, 510], Collections(second => second < 300 ? 100 * MiB : 130 * MiB).Take(6));

    [Fact]
    public void Small_heap_is_left_alone() => Assert.Empty(Collections(_ => 7 * MiB));

    /// <summary>The seconds of an hour at which the heap is collected.</summary>
    private static List<int> Collections(Func<int, long> heapAt)
    {
        var collections = new IdleCollections();
        var seconds = new List<int>();
        for (int second = 0; second < 3600; second++)
        {
            if (!collections.IsDue(heapAt(second), TimeSpan.FromSeconds(second))) continue;
            collections.NoteCollection(heapAt(second), TimeSpan.FromSeconds(second));
            seconds.Add(second);
        }
        return seconds;
    }
}
