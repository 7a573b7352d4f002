using System.Collections.Concurrent;

namespace Hive.Queen;

/// <summary>Counts what this member exchanges with each other member.</summary>
public sealed class PeerTraffic
{
    private sealed class Line
    {
        public long Sent, Received, Failures;
    }

    private readonly ConcurrentDictionary<MemberId, Line> _lines = new();

    /// <summary>Bytes sent and received, and connections that failed or broke, for each member. In the order of their ids.</summary>
    public IReadOnlyList<(MemberId Peer, long Sent, long Received, long Failures)> Members =>
        [.. _lines.ToArray().OrderBy(line => line.Key.Value)
            .Select(line => (line.Key, Volatile.Read(ref line.Value.Sent), Volatile.Read(ref line.Value.Received),
                Volatile.Read(ref line.Value.Failures)))];

    internal void Sent(MemberId peer, int bytes) => Interlocked.Add(ref Of(peer).Sent, bytes);

    internal void Received(MemberId peer, int bytes) => Interlocked.Add(ref Of(peer).Received, bytes);

    internal void Failed(MemberId peer) => Interlocked.Increment(ref Of(peer).Failures);

    private Line Of(MemberId peer) => _lines.GetOrAdd(peer, static _ => new Line());
}
