using System.Formats.Tar;
using System.Text.Json.Nodes;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Tests.Images;
using Hive.Images.Store;
using Hive.Objects;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Support;

/// <summary>
/// The process runtime with crun or runc. In place of a socket it has a store of images, of which
/// each drone gets a copy.
/// </summary>
public sealed class BuiltInEngine : IContainerEngine, IAsyncLifetime
{
    private const string Web = "local/web:1";
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-built-in-").FullName;

    public string Runtime => "process";
    public string Socket => Path.Combine(_folder, "store");
    public string Shell => "local/shell:1";

    /// <summary>The built-in web server is never isolated, so pods get the same program as a pushed image.</summary>
    public static async Task EquipAsync(DroneUnderTest drone, string store)
    {
        await Script.RunAsync(drone.Directory, $"mkdir process; cp -a {store} process/store");
        static Container Replace(Container c) => c.Image == BuiltInImages.SampleWeb ? c with { Image = Web } : c;
        drone.Queens.Admit = pod => pod with { Spec = pod.Spec with { Containers = [.. pod.Spec.Containers.Select(Replace)] } };
    }

    public async Task InitializeAsync()
    {
        Needs.Root();
        Needs.Installed("runc", "/bin/busybox");
        await ImportAsync(Shell, "0");
        await ImportAsync(Web, new JsonObject { ["Entrypoint"] = new JsonArray(BuiltInImages.CellPath, "sample-web") },
            BuiltInImages.RootTar());
    }

    public Task ImportAsync(string reference, string user) => ImportAsync(reference, new JsonObject { ["User"] = user }, Busybox());

    /// <summary>A layer with a shell, the user <c>app</c> (1000, group 100) who is also in the group 50, and a link to the log.</summary>
    public static byte[] Busybox() => TestLayers.Of(
    [
        TestLayers.File("bin/busybox", File.ReadAllBytes("/bin/busybox"), 0b111_101_101),
        .. "sh cat echo grep head sleep stty true".Split(' ')
            .Select(name => TestLayers.Link(TarEntryType.SymbolicLink, "bin/" + name, "busybox")),
        TestLayers.File("etc/passwd", "root:x:0:0::/root:/bin/sh\napp:x:1000:100::/home/app:/bin/sh\n"),
        TestLayers.File("etc/group", "root:x:0:\nusers:x:100:\nstaff:x:50:app\n"),
        TestLayers.Link(TarEntryType.SymbolicLink, "var/log/error.log", "/dev/stderr"),
    ]);

    public Task ImportAsync(string reference, JsonObject config, params byte[][] layers) => ImageImport.RunAsync(new ImageStore(Socket),
        TestLayers.Archive(reference, config, layers), name => RegistryImages.Locate(name)!.ToString(), CancellationToken.None);

    public Task DisposeAsync()
    {
        FileTree.Delete(_folder);
        return Task.CompletedTask;
    }
}

[CollectionDefinition("built-in")]
public sealed class BuiltInTests : ICollectionFixture<BuiltInEngine>;
