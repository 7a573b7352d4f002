using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Features.Standby;

/// <summary>A queen's calls to the drones about the class <c>standby</c>. Each returns null if it fails or times out.</summary>
internal interface IStandbyDrones
{
    /// <param name="wantsIdleCopies">Asks for the reports of idle volumes without an order too. Earlier releases ignore it.</param>
    Task<ReplicaAnswer?> TryAskAsync(DroneAddress drone, ReplicaOrder[] orders, bool wantsIdleCopies, CancellationToken cancellation);

    /// <summary>Returns a snapshot with all writes from before this call.</summary>
    Task<SnapshotId?> TrySnapshotAsync(DroneAddress primary, string folder, CancellationToken cancellation);
}
