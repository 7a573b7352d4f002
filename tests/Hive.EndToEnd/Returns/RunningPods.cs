using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Returns;

/// <summary>Compares the pods of the API with the processes of the machines. It asks the kernel, and not the drones.</summary>
internal static partial class RunningPods
{
    /// <summary>Null if each pod that the API shows as running has a process on its node, and no other pod has one.</summary>
    /// <param name="asked">The machine whose queen lists the pods.</param>
    public static async Task<string?> FindProblemAsync(ClusterView view, Machine asked, IEnumerable<Machine> machines)
    {
        if (await view.GetAsync(asked.Number, "/api/v1/pods") is not { } list) return "the pods cannot be listed";
        PodState[] shown = [.. list.Items().Where(IsShownAsRunning).Select(PodState.Of)];
        foreach (Machine machine in machines)
        {
            HashSet<string> running = On(machine);
            foreach (PodState pod in shown.Where(pod => pod.Machine == machine.Number))
            {
                if (!running.Remove(pod.Uid)) return $"the API shows {pod.Name} as running on {machine.Node}, where it has no process";
            }
            if (running.Count > 0) return $"{machine.Node} runs the pod {running.First()}, which the API does not show as running there";
        }
        return null;
    }

    /// <summary>The uids of the pods with a process on a machine that is on. Each container has a mount from its pod's folder.</summary>
    public static HashSet<string> On(Machine machine)
    {
        string processes = Path.Combine(machine.Root, "proc");
        IEnumerable<string> tables = Directory.GetDirectories(processes)
            .Where(process => Path.GetFileName(process).All(char.IsAsciiDigit))
            .Select(process => ReadOrEmpty(Path.Combine(process, "mountinfo")));
        return [.. tables.Select(table => HostsMount().Match(table)).Where(mount => mount.Success).Select(mount => mount.Groups[1].Value)];
    }

    private static bool IsShownAsRunning(JsonNode pod) => pod.FirstContainer()?["state"]?["running"] is not null;

    private static string ReadOrEmpty(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException)
        {
            // The process has ended.
            return "";
        }
    }

    [GeneratedRegex(@"/pods/([0-9a-f-]{36})/\S* /etc/hosts ")]
    private static partial Regex HostsMount();
}
