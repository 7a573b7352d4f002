using System.Formats.Tar;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Images;
using Hive.Images.Manifests;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Systems;

/// <summary>Runs <c>workload.yaml</c>, which does what fails first on an unusual machine.</summary>
public static class Workload
{
    private const int RegistryPort = 5000, User = 1000;
    private const string Report = """
        user 1000, umask 0022
        token eyJ
        hosts are readable
        API is reached
        image has cache
        new folder has []
        volume exists
        """;

    public static async Task CheckAsync(LoneMachine machine)
    {
        await using ScriptedRegistry registry = await ScriptedRegistry.StartAsync(socket: BindRegistry(machine.Place));
        Publish(registry);
        await machine.Client.UntilAsync(LoneMachine.Node, node => node.IsReady(), "the node is Ready");

        await machine.HiveAsync("apply", "-f", Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Systems", "workload.yaml"));

        await UntilStatusAsync(machine, "shop", pod => pod.IsReady());
        string page = "";
        await Probe.UntilAsync($"http://{machine.Address}/", text => (page = text).Length > 0, handler: Probe.Handler(null, machine.Place));
        Assert.Equal(Report, page.Trim());
        Assert.Equal(page, (await machine.HiveAsync("exec", "shop", "--", "cat", "/srv/pages/index.html")).Output);
        await UntilStatusAsync(machine, "mistake", pod => $"{pod.FirstContainer()}".Contains("/nothing", StringComparison.Ordinal));
    }

    private static Task UntilStatusAsync(LoneMachine machine, string name, Func<JsonNode, bool> condition)
    {
        JsonNode? pod = null;
        return Poll.UntilAsync(async () =>
        {
            pod = (await machine.Client.GetAsync($"{ClusterApi.Core}/pods/{name}", CancellationToken.None)).Body;
            return pod?["status"] is JsonObject && condition(pod);
        }, () => $"the pod {name} is as awaited; its status: {pod?["status"]}");
    }

    /// <summary>The registry runs in this process, and listens on the machine's loopback.</summary>
    public static Socket BindRegistry(string place)
    {
        Socket? socket = null;
        Assert.Equal("", Inside.Run(place, () =>
        {
            socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, RegistryPort));
            return "";
        }));
        return socket!;
    }

    private static void Publish(ScriptedRegistry registry)
    {
        byte[][] layers = [BaseLayer(), TestLayers.Of(OwnFolder("app"), TestLayers.File("app/.wh.sources"))];
        registry.Publish("2", Encoding.UTF8.GetBytes($$"""
            {"architecture":"{{ImagePlatform.OfThisMachine.Architecture}}","os":"linux",
             "config":{"Env":["PATH=/bin"],"Volumes":{"/data/base":{} } },
             "rootfs":{"type":"layers","diff_ids":["{{Digest.Of(layers[0])}}","{{Digest.Of(layers[1])}}"]} }
            """), layers);
    }

    private static byte[] BaseLayer() => TestLayers.Of(
    [
        TestLayers.File("bin/busybox", File.ReadAllBytes("/bin/busybox"), 0b111_101_101),
        .. "sh cat grep head httpd id ls mkdir nc rm sleep true".Split(' ')
            .Select(name => TestLayers.Link(TarEntryType.SymbolicLink, "bin/" + name, "busybox")),
        new PaxTarEntry(TarEntryType.CharacterDevice, "dev/null") { DeviceMajor = 1, DeviceMinor = 3 },
        OwnFolder("app"),
        OwnFolder("app/cache"),
        TestLayers.File("app/cache/old"),
        TestLayers.File("app/sources/main.c"),
    ]);

    private static PaxTarEntry OwnFolder(string name) => new(TarEntryType.Directory, name) { Uid = User, Gid = User };
}
