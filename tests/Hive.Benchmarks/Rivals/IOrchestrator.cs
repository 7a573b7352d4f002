using Hive.TestKit.Racks;

namespace Hive.Benchmarks.Rivals;

/// <summary>Three machines with Docker, each of which holds the cluster's state and runs containers.</summary>
internal interface IOrchestrator : IAsyncDisposable
{
    /// <summary>Each machine has this image.</summary>
    const string Image = "local/shop:1";

    IReadOnlyList<Machine> Machines { get; }

    /// <summary>Returns when all machines take containers.</summary>
    Task StartAsync(CancellationToken cancellation);

    /// <summary>Runs <c>sleep</c> with this argument, by the orchestrator's own command. It does not wait for the containers.</summary>
    /// <param name="isOnEachMachine">If false, there is one container.</param>
    Task AddServiceAsync(string name, string seconds, bool isOnEachMachine);
}
