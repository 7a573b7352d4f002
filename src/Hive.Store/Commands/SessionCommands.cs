using System.Collections.Immutable;

namespace Hive.Store;

/// <summary>
/// Grants a session and writes its keys. A session is a lease that log time does not end. The leader
/// keeps its renewals in memory, and revokes it.
/// </summary>
/// <param name="Operation">Gives the result. If it attaches no key to the lease, there is no session.</param>
public sealed record SessionOpenCommand(LeaseId Lease, long TimeToLiveSeconds, Operation Operation) : Command
{
    public override bool Grows => true;
}

/// <summary>
/// Makes sessions of leases that were granted at a lower format level. The result is a
/// <see cref="LeaseRenewResult"/>.
/// </summary>
public sealed record SessionAdoptCommand(ImmutableArray<LeaseId> Leases) : Command;
