using System.Numerics;
using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Simulation.Pods.Drones;

namespace Hive.Simulation.Failovers;

/// <summary>The stream of one snapshot. It breaks off if its sender ends or is cut off.</summary>
internal sealed class SimTransfer(Func<bool> isConnected) : MemoryStream
{
    /// <summary>Null for a whole copy.</summary>
    public SnapshotId? Parent { get; set; }

    public BigInteger Finish() => isConnected() ? new BigInteger(ToArray()) : throw new IOException("the stream has broken off");
}

/// <summary>A primary's calls to its standby, without HTTP.</summary>
internal sealed class SimReplicaPeers(SimDrone caller, DronePorts ports, TimeSpan wholeCopyTakes) : IReplicaPeers
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public Task<IReadOnlyList<SnapshotId>> ListAsync(ReplicaPeer peer, string folder, CancellationToken cancellation) =>
        CallAsync(peer, folder, _ => Task.CompletedTask, Timeout, cancellation);

    public async Task SendAsync(
        ReplicaPeer peer, string folder, SnapshotId snapshot, long? label, Func<Stream, Task> write, CancellationToken cancellation)
    {
        DroneProcess? sender = caller.Process;
        using var stream = new SimTransfer(() => caller.Process == sender && !caller.IsCutFromDrones);
        await write(stream);
        TimeSpan timeout = stream.Parent is null ? Timeout + wholeCopyTakes : Timeout;
        await CallAsync(
            peer, folder, worker => worker.ReceiveAsync(snapshot, label, stream, CancellationToken.None), timeout, cancellation);
    }

    /// <summary>Returns the standby's snapshots.</summary>
    private async Task<IReadOnlyList<SnapshotId>> CallAsync(
        ReplicaPeer peer, string folder, Func<ReplicaWorker, Task> work, TimeSpan timeout, CancellationToken cancellation)
    {
        async Task<ReplicaReport?> ServeAsync(StandbyVolumes volumes)
        {
            if (volumes.Find(folder) is not { Replica.Report.IsBroken: false } worker) return null;
            if (worker.Order?.Record.Primary != caller.Name) return null;
            try
            {
                await work(worker);
                return worker.Replica.Report;
            }
            catch (IOException)
            {
                return null;
            }
        }

        bool IsReached(SimDrone standby) => !caller.IsCutFromDrones && !standby.IsCutFromDrones;
        ReplicaReport? report = await ports.TryCallAsync(peer.Host, IsReached, timeout, ServeAsync).WaitAsync(cancellation);
        return report?.Snapshots ?? throw new IOException("the call has failed");
    }
}
