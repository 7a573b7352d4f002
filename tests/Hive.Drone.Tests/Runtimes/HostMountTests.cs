using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>Containers that see the machine's own file systems.</summary>
public sealed class HostMountTests
{
    [Fact]
    public async Task Container_starts_although_a_mount_of_the_machine_is_removed_meanwhile()
    {
        using var folder = new MountFolder();
        var spec = new CellSpec();
        spec.Add("log", folder["log"]).Add("exit", folder["exit"]).Add("state", folder["state"]).Add("arg", "/bin/true");
        using (new MountFolder()) spec.Root(folder.Folder("container"), new ProcessImage("", ["/"], new()), []);
        spec.WriteTo(folder["spec"]);

        ExecOutcome shim = await CellCommand.RunAsync(
            BuiltInImages.Unpack(folder.Folder("programs")), ["shim", folder["spec"]], TimeSpan.FromMinutes(1), CancellationToken.None);

        Assert.True(shim.ExitCode == 0, shim.Output);
        await Poll.UntilAsync(() => File.Exists(folder["exit"]), "the end of the container");
    }
}
