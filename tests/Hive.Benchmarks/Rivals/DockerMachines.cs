using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.Benchmarks.Rivals;

/// <summary>The machines of a rival, of the same make as those of a <see cref="Rack"/>. They have no route out of their segment.</summary>
internal abstract class DockerMachines(string logs) : IOrchestrator
{
    private const int DiskMebibytes = 1024;
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-rival-").FullName;
    private readonly List<Machine> _machines = [];
    private Site? _site;

    public IReadOnlyList<Machine> Machines => _machines;

    public async Task StartAsync(CancellationToken cancellation)
    {
        _site = await Site.StartAsync(machines: Rack.Size);
        Directory.CreateDirectory(logs);
        string image = Path.Combine(_folder, "image");
        (await Tool.RunAsync(Path.Combine(Rack.Files, "Image", "image"), [image])).Must();
        for (int number = 1; number <= Rack.Size; number++)
        {
            string folder = Path.Combine(_folder, $"machine-{number}");
            var machine = new Machine(_site, number, folder, logs, (_, _, _) => { }) { HasTrueClock = true };
            _machines.Add(machine);
            await machine.MountDisksAsync(DiskMebibytes);
            Engines.Install(machine, Runtime.Docker);
            Install(machine);
            await machine.StartAsync();
        }
        await Task.WhenAll(_machines.Select(machine => Engines.LoadImageAsync(machine, Runtime.Docker, image)));
        await FormClusterAsync();
    }

    public abstract Task AddServiceAsync(string name, string seconds, bool isOnEachMachine);

    public async ValueTask DisposeAsync()
    {
        foreach (Machine machine in _machines) await machine.DisposeAsync();
        if (_site is not null) await _site.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Adds the rival's services to a machine that is still off.</summary>
    protected virtual void Install(Machine machine)
    {
    }

    protected abstract Task FormClusterAsync();

    /// <summary>Runs a shell command on the first machine, and returns its output.</summary>
    protected async Task<string> RunAsync(string command) => (await _machines[0].RunAsync(command)).Must().Output.Trim();

    /// <summary>Waits for a shell condition on the first machine, for at most 90 attempts.</summary>
    protected Task UntilAsync(string condition) => RunAsync($"for _ in $(seq 90); do {condition} && exit; sleep 1; done; exit 1");
}
