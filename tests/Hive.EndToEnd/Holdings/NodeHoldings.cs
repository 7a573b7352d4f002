using System.Globalization;
using System.Net;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Holdings;

/// <summary>Reads what one node holds from the kernel and from its disk. It asks Hive nothing, and starts no program.</summary>
/// <param name="Process">A process in the node's namespaces.</param>
/// <param name="DroneFolder">The drone's data folder.</param>
internal sealed record NodeHoldings(string Node, int Process, string DroneFolder)
{
    private const string PodLinkPrefix = "hv", HostMask = "FFFFFFFF";

    /// <summary>False if the node shares its mounts, cgroups and processes with other nodes and tests.</summary>
    public bool IsWholeMachine { get; init; }

    private string Root => $"/proc/{Process}/root";

    public static NodeHoldings Of(Machine machine) =>
        new(machine.Node, machine.FirstProcess, Path.Combine(machine.Disk, machine.Node)) { IsWholeMachine = true };

    /// <summary>Leaves out the machines that are off.</summary>
    public static NodeHoldings[] Of(Rack rack) => [.. rack.Machines.Where(machine => machine.IsOn).Select(Of)];

    public static NodeHoldings[] Of(SiteCluster cluster) =>
    [
        .. Enumerable.Range(1, cluster.Machines).Select(SiteCluster.Drone)
            .Select(node => new NodeHoldings(node, cluster.ProcessOf(node), Path.Combine(cluster.Folder, node))),
    ];

    /// <summary>The IPv4 addresses that have a route of their own.</summary>
    public IEnumerable<IPAddress> Addresses() => Table($"/proc/{Process}/net/route").Skip(1)
        .Where(row => row[7] == HostMask)
        .Select(row => new IPAddress(long.Parse(row[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture)))
        .Distinct();

    /// <summary>The name of a pod's link ends with the last four bytes of its address.</summary>
    public IEnumerable<string> PodLinks() => Table($"/proc/{Process}/net/dev")
        .Select(row => row[0].Split(':')[0])
        .Where(name => name.StartsWith(PodLinkPrefix, StringComparison.Ordinal));

    public IEnumerable<string> Mounts() => Table($"/proc/{Process}/mountinfo")
        .Select(row => row[4])
        .Where(path => IsWholeMachine || path.StartsWith(DroneFolder + "/", StringComparison.Ordinal));

    public IEnumerable<string> Cgroups() => IsWholeMachine ? FoldersBelow($"{Root}/sys/fs/cgroup") : [];

    /// <summary>The backing files of the loop devices that lie in the drone's folder.</summary>
    public IEnumerable<string> LoopDevices() => Directory.GetDirectories("/sys/block", "loop*")
        .SelectMany(device => KernelFile.ReadLines($"{device}/loop/backing_file"))
        .Where(file => file.StartsWith(DroneFolder + "/", StringComparison.Ordinal));

    public IEnumerable<MachineProcess> Processes() => IsWholeMachine ? MachineProcess.ListIn($"{Root}/proc") : [];

    /// <summary>The names in a folder below the drone's. There are none if it is missing.</summary>
    public IEnumerable<string> NamesIn(string folder)
    {
        string path = Path.Combine(DroneFolder, folder);
        return Directory.Exists(path) ? Directory.GetFileSystemEntries(path).Select(entry => Path.GetFileName(entry)) : [];
    }

    private static IEnumerable<string[]> Table(string file) =>
        File.ReadAllLines(file).Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    private static List<string> FoldersBelow(string folder)
    {
        try
        {
            IEnumerable<DirectoryInfo> children = new DirectoryInfo(folder).GetDirectories().Where(child => child.LinkTarget is null);
            return [.. children.SelectMany(child => FoldersBelow(child.FullName).Prepend(child.FullName))];
        }
        catch (DirectoryNotFoundException)
        {
            // The cgroup was removed during the walk.
            return [];
        }
    }
}
