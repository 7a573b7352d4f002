using System.Diagnostics;
using System.Globalization;
using Hive.Client.Connections;
using Hive.TestKit;

namespace Hive.EndToEnd.World;

/// <summary>Several machines on this one, each with a systemd of its own, on one network. The script <c>machine</c> beside this file makes them. Needs root.</summary>
public sealed class ServiceMachines : IAsyncDisposable
{
    /// <summary>The binary under test, as the machines see it.</summary>
    public const string Hive = "/srv/programs/hive";

    private static readonly string Script = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "World", "machine");
    private readonly string _id = "hs" + Path.GetRandomFileName()[..5];
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-services-").FullName;
    private readonly string _network = string.Create(CultureInfo.InvariantCulture,
        $"10.{Random.Shared.Next(220, 250)}.{Random.Shared.Next(256)}");
    private readonly SortedSet<int> _built = [];

    private ServiceMachines()
    {
    }

    /// <summary>Switches the machines 1 to <paramref name="count"/> on.</summary>
    public static async Task<ServiceMachines> StartAsync(int count)
    {
        var machines = new ServiceMachines();
        try
        {
            foreach (string command in new[]
            {
                $"netns add {machines._id}", $"-n {machines._id} link add wire type bridge", $"-n {machines._id} link set wire up",
                $"-n {machines._id} link add to-tests type veth peer name {machines._id} netns {Environment.ProcessId}",
                $"-n {machines._id} link set to-tests master wire up",
                $"address add {machines._network}.254/24 dev {machines._id}", $"link set {machines._id} up",
            })
            {
                (await Tool.RunAsync("ip", command.Split(' '))).Must();
            }
            await Task.WhenAll(Enumerable.Range(1, count).Select(machines.SwitchOnAsync));
            return machines;
        }
        catch
        {
            await machines.DisposeAsync();
            throw;
        }
    }

    public string Address(int machine) => string.Create(CultureInfo.InvariantCulture, $"{_network}.{machine}");

    /// <summary>A file of a machine, as this process reads it.</summary>
    public string FileOf(int machine, string path) => Path.Join(Folder(machine), "root", path);

    /// <summary>Runs a command on a machine.</summary>
    public Task<ToolResult> RunAsync(int machine, params string[] command) => Tool.RunAsync(Script, ["run", Folder(machine), .. command]);

    /// <summary>Runs a command that may take longer than others.</summary>
    public Task<ToolResult> RunAsync(int machine, TimeSpan timeout, params string[] command) =>
        Tool.RunAsync(Script, ["run", Folder(machine), .. command], timeout: timeout);

    /// <summary>Runs kubectl on a machine, which must succeed.</summary>
    public async Task<string> KubectlAsync(int machine, params string[] words)
    {
        // By default kubectl waits 32 s for the schema, which a queen on a busy machine may need to make it.
        string[] patience = words.Contains("apply") ? ["--request-timeout=4m"] : [];
        return (await RunAsync(machine, ["kubectl", "--kubeconfig", "/var/lib/hive/kubeconfig", .. patience, .. words])).Must().Output;
    }

    /// <summary>The client profile that the installation of a machine left there.</summary>
    public ClientProfile ProfileOf(int machine) => ClientProfile.Load(FileOf(machine, "/var/lib/hive/client.json"));

    /// <summary>True if the systemd of a machine has started a unit, and the unit has not ended.</summary>
    public bool HasStarted(int machine, string unit) => InvocationOf(machine, unit) is not null;

    /// <summary>The id that systemd gave to the present start of a unit. Null if the unit does not run.</summary>
    public string? InvocationOf(int machine, string unit)
    {
        string parent = File.ReadAllText(Path.Combine(Folder(machine), "process")).Trim();
        string first = File.ReadAllText($"/proc/{parent}/task/{parent}/children").Split(' ')[0];
        return new FileInfo($"/proc/{first}/root/run/systemd/units/invocation:{unit}").LinkTarget;
    }

    public async Task SwitchOnAsync(int machine)
    {
        lock (_built) _built.Add(machine);
        string name = string.Create(CultureInfo.InvariantCulture, $"m{machine}");
        (await Tool.RunAsync(Script, ["on", Folder(machine), name, Address(machine), _id, Path.GetDirectoryName(Tool.Hive)!])).Must();
    }

    /// <summary>Cuts the power.</summary>
    public async Task SwitchOffAsync(int machine) => (await Tool.RunAsync(Script, ["off", Folder(machine)])).Must();

    /// <summary>Cuts the power, and removes the machine with all its files.</summary>
    public async Task EraseAsync(int machine)
    {
        await KeepLogsAsync(machine);
        (await Tool.RunAsync(Script, ["erase", Folder(machine)])).Must();
        lock (_built) _built.Remove(machine);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (int machine in _built) await KeepLogsAsync(machine);
        foreach (int machine in _built) await Tool.RunAsync(Script, ["erase", Folder(machine)]);
        await Tool.RunAsync("ip", ["netns", "del", _id]);
        Directory.Delete(_folder, recursive: true);
    }

    private async Task KeepLogsAsync(int machine)
    {
        string file = Path.Combine(TestLogs.CreateFolder(Path.GetFileName(_folder)), Path.GetFileName(Folder(machine)) + ".log");
        await File.WriteAllTextAsync(file, (await RunAsync(machine, "journalctl", "--no-pager", "--output=short-precise")).All);
    }

    private string Folder(int machine) => Path.Combine(_folder, string.Create(CultureInfo.InvariantCulture, $"m{machine}"));
}
