using System.Diagnostics;
using Hive.Benchmarks.Wire;
using Hive.TestKit;

namespace Hive.Benchmarks.Etcd;

/// <summary>A watch stream. The first eight bytes of each value contain the time when it was sent.</summary>
internal sealed class WatchCall : GrpcCall
{
    private readonly Lock _gate = new();
    private Distribution _latencies = new();
    private int _events;

    public bool Created { get; private set; }

    /// <summary>The revision of the newest response.</summary>
    public long Revision { get; private set; }
    public int Events => Volatile.Read(ref _events);

    /// <summary>Latencies since the last call.</summary>
    public Distribution TakeLatencies()
    {
        lock (_gate)
        {
            var taken = _latencies;
            _latencies = new Distribution();
            return taken;
        }
    }

    protected override void OnMessage(ReadOnlySpan<byte> message)
    {
        var now = Stopwatch.GetTimestamp();
        Revision = EtcdMessages.RevisionOf(message);
        Created = true;
        lock (_gate)
        {
            var events = EtcdMessages.Events(message, began => _latencies.Add(now - began));
            Volatile.Write(ref _events, _events + events);
        }
    }
}
