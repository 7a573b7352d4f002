using System.Text;
using Hive.Platform;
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
        if (_isCurrent && IsLoaded()) return (Name, null);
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

    /// <summary><c>aa-remove-unknown</c> unloads each profile that has no file.</summary>
    private static bool IsLoaded() =>
        File.Exists(LoadedProfiles) && SystemFile.EachLine(LoadedProfiles).Any(line => line.Split(' ')[0] == Name);
}
