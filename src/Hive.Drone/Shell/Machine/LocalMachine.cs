using System.Collections.Immutable;
using System.Diagnostics;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Journal;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Session;
using Hive.Platform;
using ManifestProblem = Hive.Objects.Contracts.ManifestProblem;

namespace Hive.Drone.Shell;

/// <summary>The machine on which this process runs.</summary>
internal sealed class LocalMachine(
    MachineIdentity identity, DroneJournal journal, DeadlineFile deadline, IContainerRuntime runtime,
    PodSandboxes sandboxes, OrderCarrier carrier, RuntimeFigures figures, DroneOptions options) : IDroneMachine
{
    private const string RefusalFile = "refused", HardwareFile = "hardware", RemovalFile = "removed";

    private readonly ManifestFolder _manifests = new(
        options.ManifestDirectory ?? Path.Combine(options.DataDirectory, "manifests"), options.NodeName, options.Log);

    public MachineIdentity Identity => identity;

    public DroneNow Now => new(HostClock.Now(), new WallTime(DateTime.UtcNow.Ticks));

    public JournalState Journal => journal.State;

    public IDeadlineFile Deadline => deadline;

    public ImmutableArray<ManifestProblem> IgnoredManifests => _manifests.Ignored;

    public void Append(IReadOnlyCollection<JournalEntry> entries) => journal.Append(entries);

    public NameRecord ReadName() => new(Read(RefusalFile), Read(HardwareFile)) { IsRemoved = Read(RemovalFile) is not null };

    public void StoreName(NameRecord record)
    {
        Store(RemovalFile, record.IsRemoved ? options.NodeName : null);
        Store(RefusalFile, record.RefusedFor);
        Store(HardwareFile, record.Hardware);
    }

    public ImmutableArray<DesiredPod>? ReadManifests() => _manifests.Look();

    public async Task<ImmutableArray<ObservedPod>> ObserveAsync(CancellationToken cancellation)
    {
        long began = Stopwatch.GetTimestamp();
        try
        {
            ImmutableArray<ObservedPod> pods = await sandboxes.ListAsync(cancellation);
            figures.Listed(began, failed: false);
            return pods;
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            figures.Listed(began, failed: true);
            throw;
        }
    }

    public Task WaitForChangeAsync(TimeSpan limit, CancellationToken cancellation) => runtime.WaitForChangeAsync(limit, cancellation);

    public void Poke() => runtime.Poke();

    public Task<OrderOutcome> CarryAsync(Order order, bool mayBlock, CancellationToken cancellation) => mayBlock
        ? Task.Run(() => carrier.CarryAsync(order, cancellation), cancellation)
        : carrier.CarryAsync(order, cancellation);

    private string? Read(string name)
    {
        string file = Path.Combine(options.DataDirectory, name);
        return File.Exists(file) ? SystemFile.ReadText(file).Trim() : null;
    }

    private void Store(string name, string? value)
    {
        string file = Path.Combine(options.DataDirectory, name);
        try
        {
            string? stored = Read(name);
            if (value == stored) return;
            if (value is null) File.Delete(file);
            else WholeFiles.Write(file, value);
            HostCalls.SyncDirectory(options.DataDirectory);
        }
        catch (IOException failure)
        {
            options.Log.Notice($"the queens' decision about this node's name cannot be stored: {failure.Message}");
        }
    }
}
