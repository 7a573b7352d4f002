using System.Text;
using Hive.Store;
using Xunit;
using static Hive.Timeline.Tests.Recording;

namespace Hive.Timeline.Tests;

/// <summary>Reading revisions that the store has compacted.</summary>
public sealed class PastKeysTests
{
    private const string One = "configmaps/shop/one";

    private readonly Recording _store = new();

    private static string Value(int content, int status = 0) => $"{{'data':{content},'status':{status}}}";

    private static string Content(KeyValue pair) => Encoding.UTF8.GetString(pair.Value.Span).Split(',')[0]["{\"data\":".Length..];

    private static string? Find(PastKeys past, string key, long revision) =>
        past.Find(Encoding.UTF8.GetBytes("/registry/" + key), new Revision(revision)) is { } pair ? Content(pair) : null;

    private static string Text(IEnumerable<KeyValue> pairs) =>
        string.Join(' ', pairs.Select(pair => $"{Encoding.UTF8.GetString(pair.Key.Span)}={Content(pair)}"));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Every_revision_has_the_content_that_the_store_had(int seed)
    {
        var random = new Random(seed);
        var contents = new Dictionary<string, int>();
        for (int step = 0; step < 400; step++)
        {
            string key = $"configmaps/{"ab"[random.Next(2)]}/{random.Next(5)}";
            int choice = random.Next(4), content = contents[key] = choice == 1 ? contents.GetValueOrDefault(key) : step;
            _store.Write(key, choice == 0 ? null : Value(content, step), new[] { Ada, Author.Hive, null }[random.Next(3)]);
        }
        StoreSnapshot whole = _store.Store.Snapshot();
        _store.Apply(new CompactCommand(new Revision(250)));
        var past = new PastKeys(_store.Store.Snapshot(), _store);
        byte[] start = [.. "/registry/configmaps/a/1"u8], limit = [.. "/registry/configmaps/b/4"u8];
        for (var at = new Revision(1); at.Value <= 250; at = at.Next)
        {
            whole.Scan(start, limit, at, out IEnumerable<KeyValue> expected);
            Assert.Equal(Text(expected), Text(past.Scan(start, limit, at)));
        }
        Assert.Empty(past.Unknown);
    }

    [Fact]
    public void A_version_that_was_replaced_in_a_gap_is_unknown_and_others_are_not()
    {
        _store.Write("configmaps/shop/calm", Value(7), Ada);
        _store.Write("configmaps/shop/gone", Value(8), Ada);
        long then = _store.Write(One, Value(1), Ada);
        _store.IsAway = true;
        _store.Write(One, Value(2), Ada);
        _store.Write("configmaps/shop/gone", null, Ada);
        _store.IsAway = false;
        _store.Write(One, Value(3), Ada);
        PastKeys past = _store.Past();
        Assert.Equal(("7", "8"), (Find(past, "configmaps/shop/calm", then), Find(past, "configmaps/shop/gone", then)));
        Assert.Empty(past.Unknown);
        Assert.Equal("3", Find(past, One, then));
        Assert.Equal(["/registry/" + One], past.Unknown);
    }

    [Fact]
    public void A_busy_object_loses_its_own_old_versions_and_no_others()
    {
        long then = _store.Write(One, Value(1), Ada);
        _store.Write(One, null, Ada);
        long[] busy = [.. Enumerable.Range(0, 300).Select(step => _store.Write("configmaps/shop/busy", Value(step), Ada))];
        const long Size = 100 * Slot.LeastWeight * 2;
        _store.Add(Thinning.OfObjects(_store.Index, Size));
        Assert.InRange(_store.Index.Weight, Size * 0.7, Size * Thinning.Target);
        PastKeys past = _store.Past();
        Assert.Equal(("1", "250"), (Find(past, One, then), Find(past, "configmaps/shop/busy", busy[250])));
        Assert.Empty(past.Unknown);
        Find(past, "configmaps/shop/busy", busy[10]);
        Assert.Single(past.Unknown);
    }

    [Fact]
    public void Many_objects_of_one_namespace_push_out_only_each_other()
    {
        long then = _store.Write(One, Value(1), Ada);
        _store.Write(One, null, Ada);
        long early = _store.Write("configmaps/builds/first", Value(1), Ada);
        _store.Write("configmaps/builds/first", null, Ada);
        for (int step = 0; step < 3000; step++) _store.Write($"configmaps/builds/{step}", Value(step), Ada);
        const long Size = 2500 * Slot.LeastWeight;
        Assert.Empty(Thinning.OfObjects(_store.Index, Size));
        _store.Add(Thinning.OfFamilies(_store.Index, Size));
        Assert.Null(Thinning.LastTooMany(_store.Index, Size));
        PastKeys past = _store.Past();
        Assert.Equal("1", Find(past, One, then));
        Assert.Empty(past.Unknown);
        Assert.Empty(past.Scan("/registry/configmaps/builds/"u8.ToArray(), "/registry/configmaps/builds0"u8.ToArray(),
            new Revision(early)));
        Assert.Equal(["/registry/configmaps/builds/"], past.Unknown);
    }

    [Fact]
    public void Without_a_busy_part_the_oldest_records_expire()
    {
        for (int step = 0; step < 100; step++) _store.Write($"configmaps/space-{step}/one", Value(step), Ada);
        const long Size = 50 * Slot.LeastWeight;
        Assert.Empty(Thinning.OfFamilies(_store.Index, Size));
        _store.Index.Expire(Thinning.LastTooMany(_store.Index, Size)!.Position);
        Assert.Equal((40, "space-60"), (_store.Index.Count, _store.Index.All.First().Family.Namespace));
    }
}
