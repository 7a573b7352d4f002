using System.Globalization;

namespace Hive.Jepsen.Members;

/// <summary>How a queen is started: by which program, with which cluster file and name.</summary>
internal sealed record QueenStart(string Program, string ClusterFile, string Name);

/// <summary>
/// The place of one queen in the cluster, with its process, name and addresses. Name and addresses
/// change when the queen is replaced.
/// </summary>
/// <param name="command">Returns the command line for a start.</param>
internal sealed class QueenSlot(
    int node, QueenStart first, string logs, MemberNetwork network, Func<QueenStart, (string Program, string[] Arguments)> command)
{
    private readonly string _first = first.Name;
    private int _replacements;

    public QueenStart Start { get; private set; } = first;

    /// <summary>The name of the current queen.</summary>
    public string Name => Start.Name;

    public QueenAddresses Addresses { get; private set; } = network.Addresses(node, 0);

    public Hosted Process { get; } = new(first.Name, logs, command(first));

    /// <summary>Name and addresses of the next queen in this place.</summary>
    public (string Name, QueenAddresses Addresses) Next() =>
        (string.Create(CultureInfo.InvariantCulture, $"{_first}-{_replacements + 2}"), network.Addresses(node, (_replacements + 1) % 2));

    /// <summary>Switches to the next queen. The process must be stopped.</summary>
    public void MoveOn()
    {
        (string name, Addresses) = Next();
        _replacements++;
        StartAs(Start with { Name = name });
    }

    /// <summary>Takes effect at the next start of the process.</summary>
    public void StartAs(QueenStart start)
    {
        Start = start;
        Process.Become(start.Name, command(start));
    }
}
