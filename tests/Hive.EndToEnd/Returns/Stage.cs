using System.Net;
using System.Security.Cryptography.X509Certificates;
using Hive.EndToEnd.Failovers;
using Hive.EndToEnd.Shop;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Returns;

/// <summary>The running shop, and the owner's daily work in it.</summary>
/// <param name="Founding">A snapshot of the first machine from before the joins.</param>
/// <param name="Address">The one address that the visitor knows.</param>
internal sealed record Stage(StandbyShop Shop, Desk Desk, MachineSnapshot Founding, IPAddress Address, X509Certificate2 Certificate)
{
    public const string Notes = $"/api/v1/namespaces/{Owner.Namespace}/configmaps", Pods = $"/api/v1/namespaces/{Owner.Namespace}/pods";

    private readonly List<string> _chores = [];
    private int _names;

    public Rack Rack => Desk.Rack;

    public Units Units { get; } = new(Desk.Rack);

    /// <summary>The machines whose queens must work.</summary>
    public List<Machine> Queens { get; } = [.. Desk.Rack.Machines];

    /// <summary>The names of the ConfigMaps that the cluster has acknowledged, and has not lost in an earlier step.</summary>
    public HashSet<string> WrittenNotes { get; } = [];

    public async Task<string> WriteNoteAsync()
    {
        string name = $"note-{++_names:0000}";
        await Desk.CreateAsync(Notes, $$"""{"metadata": {"name": "{{name}}"} }""");
        WrittenNotes.Add(name);
        return name;
    }

    /// <summary>Writes a note, and replaces a pod on each of these machines. So each earlier state of the cluster has other pods.</summary>
    public async Task WorkAsync(IEnumerable<Machine> machines)
    {
        await WriteNoteAsync();
        foreach (string chore in _chores) await Desk.DeleteAsync($"{Pods}/{chore}");
        _chores.Clear();
        foreach (Machine machine in machines) _chores.Add(await AddChoreAsync(machine));
        foreach (string chore in _chores) await Desk.UntilAsync(() => ChoreProblemAsync(chore));
    }

    private async Task<string> AddChoreAsync(Machine machine)
    {
        string name = $"chore-{++_names}";
        await Desk.CreateAsync(Pods, $$"""
            {"metadata": {"name": "{{name}}"}, "spec": {"nodeName": "{{machine.Node}}", "terminationGracePeriodSeconds": 1,
              "containers": [{"name": "main", "image": "shop-db:1", "command": ["sleep", "86400"]}]} }
            """);
        return name;
    }

    private async Task<string?> ChoreProblemAsync(string name) =>
        await Desk.GetAsync($"{Pods}/{name}") is { } pod && PodState.Of(pod).IsReady ? null : $"the new pod {name} does not start";
}
