using System.Text.Json.Nodes;
using Grpc.Core;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>
/// containerd makes a pod's network namespace, and leaves it to a program (a CNI plugin) to link it. Hive's pod network links namespaces
/// itself, so the program only says which address the drone has taken for the pod. It is the cell: see Cell/cell.c.
/// </summary>
internal static class PodLinkage
{
    /// <summary>Sorts before what others install; containerd takes the first file.</summary>
    private const string FileName = "05-hive.conflist";
    private const string Program = "hive-cell", Loopback = "loopback";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15), Pause = TimeSpan.FromMilliseconds(50);
    private static readonly string[] Endings = [".conf", ".conflist", ".json"];

    private const string Configuration = """
        {"cniVersion":"0.4.0","name":"hive","plugins":[{"type":"hive-cell","capabilities":{"io.kubernetes.cri.pod-annotations":true}}]}

        """;

    /// <summary>Installs the program, and waits until containerd has taken it up. Empty when it did, or why not.</summary>
    /// <param name="settings">containerd's own settings, as its status tells them.</param>
    public static async Task<string> InstallAsync(ContainerdConnection containerd, JsonNode? settings, CancellationToken cancellation)
    {
        string files = FileFolder(settings), programs = ProgramFolder(settings?["cni"]);
        try
        {
            Directory.CreateDirectory(files);
            Directory.CreateDirectory(programs);
            string? first = NetworksIn(files).Append(FileName).Order(StringComparer.Ordinal).First();
            if (first != FileName)
            {
                return $"containerd connects pods as {Path.Combine(files, first)} says, and Hive connects its pods itself: remove that file, or give this drone a containerd of its own";
            }
            Put(Path.Combine(programs, Program), BuiltInImages.Cell(), isProgram: true);
            // Others' program brings the loopback interface up as well; the pod network does that, too.
            if (!File.Exists(Path.Combine(programs, Loopback)))
            {
                Put(Path.Combine(programs, Loopback), BuiltInImages.Cell(), isProgram: true);
            }
            Put(Path.Combine(files, FileName), System.Text.Encoding.UTF8.GetBytes(Configuration), isProgram: false);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return $"containerd needs a program that tells it the addresses of pods, and it cannot be installed: {refused.Message}";
        }
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        string problem = "it does not say why";
        try
        {
            while (true)
            {
                ContainerdAnswer<Cri.StatusResponse> answer = await containerd.AskAsync(containerd.Pods.StatusAsync,
                    new Cri.StatusRequest(), limit.Token);
                Cri.RuntimeCondition? network = answer.Value?.Status.Conditions.FirstOrDefault(c => c.Type == "NetworkReady");
                if (network?.Status == true) return "";
                problem = network?.Message ?? answer.Message;
                await Task.Delay(Pause, limit.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"containerd does not take up {Path.Combine(files, FileName)}: {problem}";
        }
    }

    /// <summary>The file of another system's pod network, which Hive's would displace. Null if there is none.</summary>
    public static string? FindForeignNetwork(JsonNode? settings) =>
        FileFolder(settings) is var files && Directory.Exists(files) && NetworksIn(files).ToArray() is var names
            && !names.Contains(FileName) && names.Min(StringComparer.Ordinal) is { } first
            ? Path.Combine(files, first)
            : null;

    private static string FileFolder(JsonNode? settings) => (string?)settings?["cni"]?["confDir"] ?? "/etc/cni/net.d";

    private static IEnumerable<string> NetworksIn(string folder) =>
        Directory.EnumerateFiles(folder).Select(f => Path.GetFileName(f)).Where(f => Endings.Contains(Path.GetExtension(f)));

    /// <summary>Newer versions have a list of folders.</summary>
    private static string ProgramFolder(JsonNode? cni) =>
        (string?)cni?["binDir"] is { Length: > 0 } folder
            ? folder
            : (string?)(cni?["binDirs"] as JsonArray)?.FirstOrDefault() ?? "/opt/cni/bin";

    /// <summary>Leaves a file with the same content alone: several drones may share a containerd, and a program may be running.</summary>
    private static void Put(string path, byte[] content, bool isProgram)
    {
        if (File.Exists(path) && SystemFile.ReadBytes(path).AsSpan().SequenceEqual(content)) return;
        if (isProgram) ProgramFile.Write(path, content);
        else WholeFiles.Write(path, content, WholeFiles.Public, isShared: true);
    }
}
