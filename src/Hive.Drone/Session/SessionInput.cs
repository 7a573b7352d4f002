using Hive.Drone.Contracts;
using Hive.Drone.Shell;

namespace Hive.Drone.Session;

/// <summary>An input of <see cref="NodeSession"/>.</summary>
internal abstract record SessionInput
{
    /// <summary>The Node exists with this UID.</summary>
    public sealed record NodeFound(string Uid) : SessionInput;

    /// <summary>The Node could not be read or written.</summary>
    public sealed record NodeFailed : SessionInput;

    /// <summary>The Node has the status of this process.</summary>
    public sealed record StatusPosted(bool ShowsAbsence) : SessionInput;

    /// <summary>A request for a session has ended.</summary>
    public sealed record Answered(string NodeUid, LinkFate Fate) : SessionInput;

    /// <summary><see cref="NodeSession.TickLength"/> has passed while the machine was asking.</summary>
    public sealed record Tick : SessionInput;

    /// <summary>The lease as <c>DroneNode</c> knows it now.</summary>
    /// <param name="IsRenewed">True once the deadline on disk comes from a renewal of this process.</param>
    public sealed record LeaseSeen(bool IsGranted, bool IsRenewed, HostTime? Deadline, HostTime Now) : SessionInput
    {
        /// <summary>True while the drone knows its pods only from its journal.</summary>
        public bool LacksList { get; init; }

        /// <inheritdoc cref="DroneNode.ArePodsConfirmed"/>
        public bool ArePodsConfirmed { get; init; }
    }

    /// <summary>A queen has answered that the node was removed.</summary>
    public sealed record Removed : SessionInput;

    /// <summary>The Node no longer shows an absence.</summary>
    public sealed record AbsenceWithdrawn : SessionInput;

    /// <summary>The machine shuts down.</summary>
    public sealed record ShutdownBegan : SessionInput;

    /// <summary>The drone renews its session no more.</summary>
    public sealed record Stopped : SessionInput;

    /// <summary>The queens have stored the absence that was announced at <paramref name="SentAt"/>.</summary>
    public sealed record AbsenceConfirmed(HostTime SentAt, HostTime Now) : SessionInput;
}
