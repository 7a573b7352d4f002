using System.Text;
using System.Text.Json.Nodes;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;
using Hive.Primitives;
using Microsoft.Win32.SafeHandles;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>
/// Loads the AppArmor profile of containers that name none. Without it, the machine's profiles would
/// attach by path to the programs of an image. Capabilities, seccomp and namespaces decide on mounts
/// and signals, so the profile only closes files of the kernel.
/// </summary>
internal sealed class DefaultAppArmor(ProcessOptions options)
{
    private const string Name = "hive-default", LoadedProfiles = "/sys/kernel/security/apparmor/profiles";

    /// <summary>With newer rules, a parser would deny Unix sockets and user namespaces unless the profile names them.</summary>
    private const string Abi = "abi/3.0";

    private const string Profile = $$"""
        profile {{Name}} flags=(attach_disconnected,mediate_deleted) {
          capability, network, unix, dbus, signal, ptrace,
          file, mount, remount, umount, pivot_root,
          deny /proc/{kcore,sysrq-trigger} rw,
          deny /sys/{firmware,kernel/security}/** rw,
        }

        """;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private volatile bool _isCurrent;
    private string? _told;

    /// <summary>Loads the profile unless the kernel has it. Returns its name, or why there is none.</summary>
    public async Task<(string? Name, string? Lack)> LoadAsync(CancellationToken cancellation)
    {
        if (KernelFeatures.AppArmorLack is { } lack) return (null, lack);
        if (_isCurrent && IsLoaded(Name + " (")) return (Name, null);
        if (options.Locate("apparmor_parser") is not { } parser) return (null, "apparmor_parser is missing. Install the package apparmor");
        string head = File.Exists("/etc/apparmor.d/" + Abi) ? $"abi <{Abi}>,\n" : "";
        using SafeFileHandle file = MemoryFile.Create(Encoding.UTF8.GetBytes(head + Profile));
        string[] words = ["--replace", "--skip-cache", MemoryFile.PathOf(file)];
        ExecOutcome load = await CellCommand.RunAsync(parser, words, Patience, cancellation);
        _isCurrent = load.ExitCode == 0;
        if (load.ExitCode == 0) return (Name, null);
        string problem = $"AppArmor refuses the profile {Name} ({load.Output.Trim()}{load.Problem})";
        if (Interlocked.Exchange(ref _told, problem) is null) options.Notice($"containers get no AppArmor profile, because {problem}");
        return (null, problem);
    }

    /// <summary>
    /// AppArmor 4 gives crun a profile that only names it. A process that cannot gain privileges keeps that
    /// profile beside its own, and the machine's profiles would attach to it. So crun starts without the name.
    /// </summary>
    /// <param name="bundle">The folder with the container's configuration.</param>
    /// <param name="line">The runtime's command line that creates a process of the container.</param>
    public string[] WithoutStacking(string bundle, string[] line)
    {
        if (KernelFeatures.AppArmorLack is not null || Path.GetFileName(line[0]) != "crun") return line;
        JsonNode process = DeepJson.Parse(SystemFile.ReadBytes(Path.Combine(bundle, OciProgram.Configuration)))!["process"]!;
        bool wouldStack = process["apparmorProfile"] is not null && (bool?)process["noNewPrivileges"] == true;
        if (!wouldStack || !IsLoaded("crun (unconfined)")) return line;
        if (options.Locate("aa-exec") is not { } launcher) return line;
        return [launcher, "-p", "unconfined", "--", .. line];
    }

    /// <summary><c>aa-remove-unknown</c> unloads each profile that has no file.</summary>
    /// <param name="start">The start of a line such as <c>NAME (MODE)</c>.</param>
    private static bool IsLoaded(string start) =>
        File.Exists(LoadedProfiles) && SystemFile.EachLine(LoadedProfiles).Any(line => line.StartsWith(start, StringComparison.Ordinal));
}
