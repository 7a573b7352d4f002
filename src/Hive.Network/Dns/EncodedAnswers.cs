namespace Hive.Network.Dns;

/// <summary>
/// Answers datagrams that have one fixed answer in a <see cref="ClusterNames"/>, and keeps the
/// bytes of those answers. The key is the whole query without its id. For one thread. Pure.
/// </summary>
internal sealed class EncodedAnswers
{
    private const int Places = 4096, IdBytes = 2, LongestKept = 512;

    /// <summary>A query replaces another one with the same hash, so a flood of names takes no further memory.</summary>
    private readonly (byte[] Query, byte[] Answer)[] _kept = new (byte[], byte[])[Places];
    private ClusterNames? _names;

    /// <summary>Replaces the query at the start of the buffer by its answer. Returns the new length, or zero if it has not.</summary>
    public int TryAnswer(ClusterNames? names, Span<byte> buffer, int length)
    {
        if (names is null || length is < DnsMessage.HeaderBytes or > LongestKept) return 0;
        if (names != _names) Array.Clear(_kept);
        _names = names;
        ReadOnlySpan<byte> key = buffer[IdBytes..length];
        var hash = new HashCode();
        hash.AddBytes(key);
        ref (byte[] Query, byte[] Answer) kept = ref _kept[(uint)hash.ToHashCode() % Places];
        if (!key.SequenceEqual(kept.Query)) kept = (key.ToArray(), Encode(names, buffer[..length]));
        if (kept.Answer.Length > 0) kept.Answer.AsSpan(IdBytes).CopyTo(buffer[IdBytes..]);
        return kept.Answer.Length;
    }

    /// <summary>Returns nothing if the answer needs another server, or has records that must be shuffled.</summary>
    private static byte[] Encode(ClusterNames names, ReadOnlySpan<byte> request)
    {
        if (DnsMessage.TryRead(request) is not { IsInternet: true } query) return [];
        if (names.Find(query.Question) is not { Records: [] or [not DnsRecord.Pointer { Type: DnsType.Cname }] } answer) return [];
        return DnsMessage.Write(request, query, answer, names.ZoneOf(query.Question.Name) ?? query.Question.Name, query.Limit);
    }
}
