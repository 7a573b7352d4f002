using System.Diagnostics;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;
using Hive.Platform.Programs;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>The user namespace of a pod with <c>hostUsers: false</c>.</summary>
/// <param name="Namespace">The file at which it is mounted.</param>
/// <param name="Root">The machine's id of the pod's user and group 0.</param>
internal sealed record PodUsers(string Namespace, uint Root)
{
    private const string FileName = "user";

    /// <summary>Returns null if the container has the machine's users.</summary>
    public static PodUsers? Of(ProcessPaths paths, ContainerSpec spec) => spec.HasOwnUsers
        ? new PodUsers(Path.Combine(paths.Shares(spec.Pod.Uid, spec.Sandbox.Attempt), FileName), PodUserIds.RootOf(spec.Sandbox.Address))
        : null;

    /// <summary>
    /// Creates the namespace together with the pod's other ones, which it must own. The cell does that,
    /// because the kernel refuses it to a process with threads.
    /// </summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static async Task CreateAsync(ProcessMachine machine, SandboxSpec spec, CancellationToken cancellation)
    {
        string shares = Directory.CreateDirectory(machine.Paths.Shares(spec.Pod.Uid, spec.Attempt)).FullName;
        string users = Path.Combine(shares, FileName);
        if (File.Exists(users) && Mounts.Below(users).Count > 0) return;
        var start = new ProcessStartInfo(machine.Cell, ["users"]) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var holder = ProgramRunner.StartOwned(start, endedBy: "the end of its input");
        await using StreamWriter input = holder.StandardInput;
        using StreamReader output = holder.StandardOutput;
        bool isReady = await output.ReadLineAsync(cancellation) is not null;
        if (!isReady) throw new IOException("the kernel refuses a new user namespace. Check the sysctl user.max_user_namespaces");

        string process = FormattableString.Invariant($"/proc/{holder.Id}");
        uint root = PodUserIds.RootOf(spec.Address);
        WriteMap($"{process}/uid_map", root);
        WriteMap($"{process}/gid_map", root);
        Keep($"{process}/ns/net", machine.Paths.Network(spec.Pod.Uid, spec.Attempt));
        Keep($"{process}/ns/ipc", Path.Combine(shares, "ipc"));
        Keep($"{process}/ns/uts", Path.Combine(shares, "uts"));
        // This mount comes last, because it says that all are there.
        Keep($"{process}/ns/user", users);
    }

    private static void WriteMap(string file, uint root)
    {
        Invariant.Check(root >= PodUserIds.Count);
        using var map = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        map.Write(Encoding.ASCII.GetBytes(FormattableString.Invariant($"0 {root} {PodUserIds.Count}\n")));
    }

    private static void Keep(string source, string file)
    {
        if (File.Exists(file)) Mounts.Clear(file);
        File.WriteAllBytes(file, []);
        Mounts.BindTo(source, file);
    }
}
