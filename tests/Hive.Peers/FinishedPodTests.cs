using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.Peers;

/// <summary>
/// What a kubelet with containerd frees of a finished pod, and what it keeps. The census of the suites
/// demands that a drone frees the same.
/// </summary>
public sealed class FinishedPodTests(Servers servers) : IClassFixture<Servers>
{
    private const string Job = """
        {"metadata": {"name": "job"}, "spec": {"nodeName": "peer", "restartPolicy": "Never", "automountServiceAccountToken": false,
          "volumes": [{"name": "files", "emptyDir": {}}, {"name": "memory", "emptyDir": {"medium": "Memory"}}],
          "containers": [{"name": "main", "image": "localhost/shell:1",
            "command": ["sh", "-ec", "for at in /root-mark /files/volume-mark /memory/volume-mark; do echo x >$at; done; echo done"],
            "volumeMounts": [{"name": "files", "mountPath": "/files"}, {"name": "memory", "mountPath": "/memory"}]}]}}
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task Kubelet_frees_volumes_mounts_and_cgroups_and_keeps_the_log_and_the_written_layer()
    {
        Needs.Root();
        Needs.Program("containerd");
        Needs.Installed("/bin/busybox");
        string folder = Path.Combine(servers.Cluster.Folder, "node");
        using Process node = servers.StartNode(folder);
        try
        {
            await CreateAsync($"{ClusterApi.Core}/serviceaccounts", """{"metadata": {"name": "default"}}""");
            await CreateAsync($"{ClusterApi.Core}/pods", Job);
            JsonNode pod = await servers.Kube.UntilAsync(
                $"{ClusterApi.Core}/pods/job", job => $"{job["status"]?["phase"]}" == "Succeeded", "the pod has ended", Patience);
            string kubelet = MachineProcess.ListIn("/proc").First(process => process.Command.Contains($"{folder}/kubelet")).Folder;
            string[] Held() => [.. FindHeld(folder, kubelet, $"{pod["metadata"]!["uid"]}")];

            await Poll.UntilAsync(() => Held().Length == 0, () => $"the kubelet frees {string.Join(", ", Held())}", Patience);

            string log = Assert.Single(FilesNamed("0.log", $"{kubelet}/root/var/log/pods"));
            Assert.EndsWith("done\n", await File.ReadAllTextAsync(log), StringComparison.Ordinal);
            Assert.Single(FilesNamed("root-mark", $"{folder}/containerd"));
        }
        finally
        {
            node.StandardInput.Close();
            await node.WaitForExitAsync();
        }
    }

    /// <param name="kubelet">The kubelet's folder in <c>/proc</c>. It has mounts of its own.</param>
    private static IEnumerable<string> FindHeld(string folder, string kubelet, string uid)
    {
        bool IsOfPod(string mount) =>
            mount.Contains(uid, StringComparison.Ordinal) || mount.Contains("/sandboxes/", StringComparison.Ordinal);

        IEnumerable<string> mounts = KernelFile.ReadLines($"{kubelet}/mountinfo").Select(line => line.Split(' ')[4]).Where(IsOfPod);
        IEnumerable<string> cgroups = Directory.EnumerateDirectories("/sys/fs/cgroup", $"pod{uid}", WithoutLinks);
        return mounts.Concat(cgroups).Concat(FilesNamed("volume-mark", $"{folder}/kubelet/pods/{uid}"));
    }

    private static EnumerationOptions WithoutLinks =>
        new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };

    private static string[] FilesNamed(string name, string folder) =>
        Directory.Exists(folder) ? Directory.GetFiles(folder, name, WithoutLinks) : [];

    private async Task CreateAsync(string path, string item)
    {
        ApiAnswer answer = await servers.Kube.CreateAsync(path, JsonNode.Parse(item)!.AsObject(), default);
        Assert.True(answer.Ok, answer.Message);
    }
}
