using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Containerd;
using Hive.Drone.Runtimes.Docker;
using Hive.Terminal;

namespace Hive.Commands.Images;

/// <summary>
/// <c>hive image push NAME</c>: copies an image from this machine's engine to the nodes, without a
/// registry.
/// </summary>
internal static class ImageCommands
{
    /// <summary>Maximum number of nodes that fetch the image from others at the same time.</summary>
    private const int AtOnce = 4;

    public static Command Create() => new("image", "Copy images to the nodes without a registry") { Push() };

    private static Command Push()
    {
        var name = new Argument<string>("name") { Description = "The image as `docker images` shows it, for instance shop:3" };
        var only = new Option<string[]>("--node")
        {
            Description = "Only these nodes (default: all that are Ready)",
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command("push",
            "Copy an image from the container engine of this machine to the nodes. This machine sends it to one node, and the other nodes fetch it from there") { name, only };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            if (!ImageReference.TryParse(parsed.GetValue(name) ?? "", out ImageReference reference))
            {
                throw new UsageException($"\"{parsed.GetValue(name)}\" is not a valid name of an image");
            }
            string image = reference.Name;
            IImageSource images = await EngineAsync(cancellation);
            await using var engine = (IAsyncDisposable)images;
            RuntimeImage local = await images.FindImageAsync(image, cancellation)
                ?? throw new UsageException(
                    $"the engine of this machine has no image {image}; `docker images` or `ctr -n k8s.io images ls` lists its images");
            return await PushAsync(context, images, local, image, await NodesAsync(context, parsed.GetValue(only) ?? [], cancellation),
                cancellation);
        }));
        return command;
    }

    /// <summary>Docker if it answers, else containerd.</summary>
    private static async Task<IImageSource> EngineAsync(CancellationToken cancellation)
    {
        string docker = RuntimeCatalog.DockerSocket, containerd = RuntimeCatalog.ContainerdSocket;
        if (await DockerRuntime.TryConnectAsync(docker, "", "", cancellation) is { } engine) return engine;
        return await LocalImages.TryConnectAsync(containerd, cancellation)
            ?? throw new UsageException(
                $"no container engine answers at {docker} or {containerd}; DOCKER_HOST=unix://PATH or CONTAINERD_ADDRESS=PATH names another one");
    }

    private static async Task<int> PushAsync(CommandContext context, IImageSource engine, RuntimeImage local, string image,
        IReadOnlyList<string> nodes, CancellationToken cancellation)
    {
        string? source = null;
        var missing = new Queue<string>();
        foreach (string node in nodes)
        {
            ApiAnswer answer = await context.Client.GetAsync(PathOf(node, image), cancellation);
            if (answer.Ok && (string?)answer.Body?["id"] == local.Id)
            {
                Console.WriteLine($"{node} already has the image");
                if ((bool?)answer.Body?["shared"] == true) source ??= node;
            }
            else missing.Enqueue(node);
        }
        int failed = 0;
        while (source is null && missing.TryDequeue(out string? first))
        {
            using var progress = new ProgressLine($"{first}: sent");
            ApiAnswer sent = await context.Client.UploadAsync(PathOf(first, image),
                () => new ImageContent(engine, image, bytes => progress.Tell(bytes, Math.Max(0, local.Bytes - bytes))), cancellation);
            if (Tell(first, sent)) source = first;
            else failed++;
        }
        using var room = new SemaphoreSlim(AtOnce);
        bool[] fetched = await Task.WhenAll(missing.Select(async node =>
        {
            await room.WaitAsync(cancellation);
            try
            {
                return Tell(node, await context.Client.SendAsync(HttpMethod.Post,
                    $"{PathOf(node, image)}&from={Uri.EscapeDataString(source!)}", null, KubernetesClient.Json,
                    KubernetesClient.Json, cancellation), source);
            }
            finally
            {
                room.Release();
            }
        }));
        return failed + fetched.Count(ok => !ok) == 0 ? 0 : CommandContext.Failed;
    }

    /// <summary>The selected nodes, or all ready ones.</summary>
    private static async Task<IReadOnlyList<string>> NodesAsync(CommandContext context, string[] named, CancellationToken cancellation)
    {
        ApiAnswer answer = await context.Client.GetAsync("/api/v1/nodes", cancellation);
        if (!answer.Ok) throw new UsageException($"the nodes cannot be listed: {answer.Message}");
        JsonObject[] all = [.. (answer.Body?["items"] as JsonArray ?? []).OfType<JsonObject>()];
        if (named.FirstOrDefault(name => all.All(node => NameOf(node) != name)) is { } unknown)
        {
            throw new UsageException($"there is no node \"{unknown}\"; `hive get nodes` lists them");
        }
        if (named.Length > 0) return named;
        string[] fitting = [.. all.Where(IsReady).Select(NameOf)];
        return fitting.Length > 0
            ? fitting
            : throw new UsageException("no node is Ready; `hive get nodes` shows their states");
    }

    private static string NameOf(JsonObject node) => $"{node["metadata"]?["name"]}";

    private static bool IsReady(JsonObject node) =>
        (node["status"]?["conditions"] as JsonArray)?.Any(
            condition => (string?)condition?["type"] == "Ready" && (string?)condition["status"] == "True") == true;

    private static bool Tell(string node, ApiAnswer answer, string? from = null)
    {
        if (answer.Ok) Console.WriteLine(from is null ? $"{node} received the image" : $"{node} received the image from {from}");
        else CommandContext.Complain(answer, node);
        return answer.Ok;
    }

    private static string PathOf(string node, string image) =>
        $"/hive/v1/nodes/{Uri.EscapeDataString(node)}/image?name={Uri.EscapeDataString(image)}";
}
