using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>The newest report of each drone, in this queen's memory. Drones send to all queens, so the leader plays no part.</summary>
internal sealed class NodeSights(ObjectStorage storage, TimeProvider time)
{
    /// <summary>A report is void when this many repetitions are missing.</summary>
    private const int Missed = 3;
    private readonly ConcurrentDictionary<string, (ReceivedSight Report, long At, TimeSpan Life)> _byNode = new(StringComparer.Ordinal);

    public Outcome<JsonObject> Take(string node, NodeSight sight)
    {
        if (!HasSession(storage.Local, node)) return StatusErrors.NotFound("nodes/session", "", node);
        if (!_byNode.ContainsKey(node)) DropOld();
        sight = sight.Bounded();
        _byNode[node] = (new ReceivedSight(node, time.GetUtcNow(), sight), time.GetTimestamp(), sight.RepeatAfter() * Missed);
        return new JsonObject();
    }

    /// <summary>The current reports of the drones that are alive in this state.</summary>
    public ReceivedSight[] At(StoreSnapshot state)
    {
        DropOld();
        return [.. _byNode.Values.Select(one => one.Report).Where(one => HasSession(state, one.Node))];
    }

    private static bool HasSession(StoreSnapshot state, string node) => state.Get(Sessions.Key(node)) is not null;

    private void DropOld()
    {
        foreach (var old in _byNode.Where(one => time.GetElapsedTime(one.Value.At) > one.Value.Life)) _byNode.TryRemove(old);
    }
}
