using System.Collections.Immutable;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>The sessions of the store, as the thread that applies entries hands them to the core.</summary>
/// <param name="OfMembers">The TTL in seconds of each session of a drone or a queen.</param>
/// <param name="ChangedOfClients">The client sessions that have begun or ended in this run of entries. There can be too many
/// sessions to compare all of them.</param>
public readonly record struct StoredSessions(
    ImmutableSortedDictionary<LeaseId, long> OfMembers, ImmutableSortedDictionary<LeaseId, ClientSession> OfClients,
    ImmutableArray<LeaseId> ChangedOfClients)
{
    public static StoredSessions None { get; } =
        new(ImmutableSortedDictionary<LeaseId, long>.Empty, ImmutableSortedDictionary<LeaseId, ClientSession>.Empty, []);

    public static StoredSessions Of(KeyValueStore store, List<LeaseId>? changed = null) =>
        new(store.Sessions, store.ClientSessions, changed is null ? [] : [.. changed]);
}
