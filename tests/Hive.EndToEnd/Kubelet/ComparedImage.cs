using System.Formats.Tar;
using System.Text.Json.Nodes;
using Hive.Images.Manifests;
using Hive.TestKit;

namespace Hive.EndToEnd.Kubelet;

/// <summary>The image of all compared pods: busybox, the user <c>app</c>, and <c>functions.sh</c>.</summary>
internal static class ComparedImage
{
    public const string Name = "localhost/compared:1";
    private const int Executable = 0b111_101_101;
    private const string Commands = "sh cat cut echo env false find grep hostname httpd id ls mkdir sed sleep sort stat touch true wc";

    /// <summary>Returns the image as <c>docker save</c> writes it.</summary>
    public static byte[] Archive()
    {
        byte[] layer = Layer();
        var defaults = new JsonObject
        {
            ["Env"] = new JsonArray("PATH=/bin", "FROM_IMAGE=image"),
            ["Entrypoint"] = new JsonArray("echo", "entrypoint"),
            ["Cmd"] = new JsonArray("cmd"),
            ["WorkingDir"] = "/etc",
        };
        JsonNode config = JsonNode.Parse(TestLayers.Config(defaults, layer))!;
        config["architecture"] = ImagePlatform.OfThisMachine.Architecture;
        config["rootfs"]!["type"] = "layers";
        return TestLayers.Of(
            TestLayers.File("layer.tar", layer),
            TestLayers.File("config.json", config.ToJsonString()),
            TestLayers.File("manifest.json", $$"""[{"Config":"config.json","RepoTags":["{{Name}}"],"Layers":["layer.tar"]}]"""));
    }

    private static byte[] Layer() => TestLayers.Of(
    [
        TestLayers.Folder("bin"),
        TestLayers.File("bin/busybox", File.ReadAllBytes("/bin/busybox"), Executable),
        .. Commands.Split(' ').Select(name => TestLayers.Link(TarEntryType.SymbolicLink, $"bin/{name}", "busybox")),
        TestLayers.Folder("etc"),
        TestLayers.File("etc/passwd", "root:x:0:0::/root:/bin/sh\napp:x:1000:100::/home/app:/bin/sh\n"),
        TestLayers.File("etc/group", "root:x:0:\nusers:x:100:\nstaff:x:50:app\n"),
        TestLayers.File("functions.sh", File.ReadAllText(PodCase.PathOf("functions.sh"))),
    ]);
}
