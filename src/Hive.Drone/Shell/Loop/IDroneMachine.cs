using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Journal;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Session;
using ManifestProblem = Hive.Objects.Contracts.ManifestProblem;

namespace Hive.Drone.Shell;

/// <summary>All that <see cref="DroneLoop"/> needs of its machine: clock, files and containers. The simulator has a twin.</summary>
internal interface IDroneMachine
{
    MachineIdentity Identity { get; }

    DroneNow Now { get; }

    /// <inheritdoc cref="DroneJournal.State"/>
    JournalState Journal { get; }

    IDeadlineFile Deadline { get; }

    /// <inheritdoc cref="ManifestFolder.Ignored"/>
    ImmutableArray<ManifestProblem> IgnoredManifests { get; }

    /// <inheritdoc cref="DroneJournal.Append"/>
    void Append(IReadOnlyCollection<JournalEntry> entries);

    NameRecord ReadName();

    /// <summary>Returns when the record is on disk, or when it cannot be written, which is logged.</summary>
    void StoreName(NameRecord record);

    /// <inheritdoc cref="ManifestFolder.Look"/>
    ImmutableArray<DesiredPod>? ReadManifests();

    /// <summary>Lists the runtime's pods.</summary>
    /// <exception cref="RuntimeUnavailableException">The runtime does not answer.</exception>
    Task<ImmutableArray<ObservedPod>> ObserveAsync(CancellationToken cancellation);

    /// <summary>Returns when the runtime's pods may have changed, or after the limit.</summary>
    Task WaitForChangeAsync(TimeSpan limit, CancellationToken cancellation);

    /// <summary>Ends the current or the next <see cref="WaitForChangeAsync"/>.</summary>
    void Poke();

    /// <param name="mayBlock">True if the order may hang in a system call. It then leaves the caller's thread.</param>
    Task<OrderOutcome> CarryAsync(Order order, bool mayBlock, CancellationToken cancellation);
}
