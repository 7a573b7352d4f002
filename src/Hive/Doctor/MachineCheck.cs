using System.Globalization;
using Hive.Commands.Health;
using Hive.Platform;

namespace Hive.Doctor;

/// <summary>Checks kernel features and limits that drones need.</summary>
internal sealed class MachineCheck : ICheck
{
    /// <summary>The first version with <c>openat2</c>, which resolves paths inside volumes safely.</summary>
    private static readonly Version Kernel = new(5, 6);

    /// <summary>The version of Ubuntu 22.04. 0.9.8 cannot read the drone's rules.</summary>
    private static readonly Version Nft = new(1, 0, 2);

    private const string Controllers = "/sys/fs/cgroup/cgroup.controllers";
    private const long FewestDescriptors = 65_536;

    public static bool HasNft => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Append("/usr/sbin").Append("/sbin")
        .Any(place => File.Exists(Path.Combine(place, "nft")));

    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation) =>
    [
        KernelVersion(),
        Groups(File.Exists(Controllers) ? SystemFile.ReadText(Controllers) : null),
        Rules(await MachineProgram.AskAsync("nft", ["--version"], cancellation)),
        Descriptors(),
    ];

    private static Finding KernelVersion()
    {
        Version version = Environment.OSVersion.Version;
        return version >= Kernel
            ? new Finding("kernel", Verdict.Ok, $"Linux {version}")
            : new Finding("kernel", Verdict.Bad, $"Linux {version} is older than {Kernel}", "drones need a newer kernel; queens do not");
    }

    /// <param name="controllers">The controllers of version 2. Null if that is not mounted.</param>
    internal static Finding Groups(string? controllers) => controllers?.Split().Contains("memory") switch
    {
        true => new Finding("control groups", Verdict.Ok, "version 2"),
        false => new Finding("control groups", Verdict.Warning, "the memory controller is off, so memory limits are not enforced",
            "add cgroup_enable=memory to the kernel's command line, and reboot"),
        null => new Finding("control groups", Verdict.Warning, "version 2 is not mounted",
            "boot with systemd.unified_cgroup_hierarchy=1, or limits of containers depend on the engine alone"),
    };

    /// <param name="version">The output of <c>nft --version</c>, if there is one.</param>
    internal static Finding Rules(string? version)
    {
        string? number = version?.Split(' ').ElementAtOrDefault(1)?.TrimStart('v');
        if (Version.TryParse(number, out Version? found) && found < Nft)
        {
            return new Finding("nftables", Verdict.Warning, $"nft {found} is older than {Nft}", "drones need a newer one; queens do not");
        }
        if (HasNft) return new Finding("nftables", Verdict.Ok, "nft is installed");
        return new Finding("nftables", Verdict.Warning, "nft is not installed",
            "install the package nftables: without it Services have node ports and no cluster addresses");
    }

    private static Finding Descriptors()
    {
        string? line = SystemFile.EachLine("/proc/self/limits")
            .FirstOrDefault(l => l.StartsWith("Max open files", StringComparison.Ordinal));
        string hard = line?.Split(' ', StringSplitOptions.RemoveEmptyEntries)[^2] ?? "";
        if (!long.TryParse(hard, NumberStyles.None, CultureInfo.InvariantCulture, out long most) || most >= FewestDescriptors)
        {
            return new Finding("open files", Verdict.Ok, $"up to {hard}");
        }
        return new Finding("open files", Verdict.Warning, $"up to {most}",
            $"allow {FewestDescriptors} (ulimit -Hn, or LimitNOFILE of the service): each client takes one");
    }
}
