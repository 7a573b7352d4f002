namespace Hive.TestKit.Racks;

public enum Runtime
{
    Process,
    Docker,
    Containerd,
}

/// <summary>Gives a machine the engine of a runtime, at its usual socket and with its data on the machine's disk.</summary>
public static class Engines
{
    /// <summary>The drone's choice in the cluster file. Docker is left to <c>auto</c>, as most users do.</summary>
    public static string Choice(Runtime runtime) => runtime == Runtime.Docker ? "auto" : Name(runtime);

    public static string Name(Runtime runtime) => runtime.ToString().ToLowerInvariant();

    /// <param name="plainRegistry">A registry that the engine may call without TLS.</param>
    public static void Install(Machine machine, Runtime runtime, string? plainRegistry = null)
    {
        string data = Path.Combine(machine.Disk, "engine"), settings = data + ".settings";
        if (runtime == Runtime.Docker)
        {
            Needs.Program("dockerd");
            string registries = plainRegistry is null ? "" : $"\"{plainRegistry}\"";
            File.WriteAllText(settings, $$"""{"data-root": "{{data}}", "insecure-registries": [{{registries}}]}""");
            // The containerd of a killed Docker ends with it, but the next Docker would wait for the process in this file.
            machine.Install(
                Machine.Engine, "sh", "-c", "rm -f /run/docker/containerd/containerd.pid; exec dockerd --config-file $0", settings);
        }
        if (runtime == Runtime.Containerd)
        {
            Needs.Program("containerd");
            File.WriteAllText(settings, $"""
                version = 2
                root = "{data}/root"
                [plugins."io.containerd.internal.v1.opt"]
                  path = "{data}/opt"
                [plugins."io.containerd.grpc.v1.cri"]
                  restrict_oom_score_adj = true
                [plugins."io.containerd.grpc.v1.cri".cni]
                  bin_dir = "{data}/cni/bin"
                  conf_dir = "{data}/cni/net.d"
                """);
            if (plainRegistry is not null) File.AppendAllText(settings, PlainMirror(plainRegistry));
            machine.Install(Machine.Engine, "containerd", "--config", settings);
        }
    }

    /// <summary>Gives a machine the image that the script <c>image</c> has made in a folder.</summary>
    public static async Task LoadImageAsync(Machine machine, Runtime runtime, string folder)
    {
        string socket = runtime == Runtime.Docker ? "/run/docker.sock" : "/run/containerd/containerd.sock";
        await Poll.UntilAsync(() => runtime == Runtime.Process || File.Exists(machine.Root + socket), "the engine listens");
        (await machine.RunAsync($"{LoadImage(machine, runtime, folder)}; sync -f {machine.Disk} {machine.QueenDisk}")).Must();
    }

    private static string PlainMirror(string registry) => $"""

        [plugins."io.containerd.grpc.v1.cri".registry.mirrors."{registry}"]
          endpoint = ["http://{registry}"]
        """;

    private static string LoadImage(Machine machine, Runtime runtime, string folder) => runtime switch
    {
        Runtime.Docker => $"docker load --input {folder}/image.tar",
        Runtime.Containerd => $"env -u CONTAINERD_ADDRESS ctr --namespace k8s.io images import {folder}/image.tar",
        _ => $"to={machine.Disk}/{machine.Node}/process/images/local%2Fshop%3A1; mkdir -p $to; cp -a {folder}/rootfs $to",
    };
}
