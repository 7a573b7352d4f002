using Hive.Journal.Records;

namespace Hive.Journal.Recovery;

/// <summary>Finds records that a later version wrote, so that they are not mistaken for damage or an unfinished write.</summary>
internal static class LaterRecords
{
    /// <summary>
    /// A damaged place is searched for records of at most this size. Otherwise random bytes could make
    /// the search take minutes. Every batch ends with a small record.
    /// </summary>
    private const int SearchedBytes = 1024;

    /// <summary>The offset of the first such record from <paramref name="from"/> on. Null if there is none.</summary>
    public static int? Find(ReadOnlySpan<byte> bytes, ulong segment, int from, int payloadLimit)
    {
        int end = bytes.LastIndexOfAnyExcept((byte)0) + 1;
        bool followsRecord = true;
        for (int at = from; at < end;)
        {
            if (RecordFrame.IsOfLaterVersion(bytes[at..], segment, at, followsRecord ? payloadLimit : SearchedBytes)) return at;
            followsRecord = RecordFrame.TryRead(bytes[at..], segment, at, payloadLimit, out RecordFrame frame);
            at += followsRecord ? frame.Size : RecordFrame.Alignment;
        }
        return null;
    }
}
