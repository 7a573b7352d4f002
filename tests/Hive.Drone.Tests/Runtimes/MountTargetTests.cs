using Hive.Drone.Runtimes.Process.Cells;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

public sealed class MountTargetTests
{
    [Fact]
    public void Symbolic_links_of_an_image_cannot_redirect_a_mount_outside_of_it()
    {
        string root = Directory.CreateTempSubdirectory("hive-root-").FullName;
        Directory.CreateDirectory(Path.Combine(root, "var"));
        File.CreateSymbolicLink(Path.Combine(root, "var", "run"), "/run");
        File.CreateSymbolicLink(Path.Combine(root, "up"), "../../../etc");
        File.CreateSymbolicLink(Path.Combine(root, "loop"), "loop");
        Assert.Equal("/run/secrets/token", CellSpec.InRoot(root, "/var/run/secrets/token"));
        Assert.Equal("/etc/x", CellSpec.InRoot(root, "/up/x"));
        Assert.Equal("/plain/new", CellSpec.InRoot(root, "/plain/new"));
        Assert.Equal("/loop", CellSpec.InRoot(root, "/loop"));
        Directory.Delete(root, recursive: true);
    }
}
