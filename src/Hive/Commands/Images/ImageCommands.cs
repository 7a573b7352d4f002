using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Containerd;
using Hive.Drone.Runtimes.Docker;
using Hive.Drone.Shell;
using Hive.Images.Pushed;
using Hive.Images.Store;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Terminal;

namespace Hive.Commands.Images;

/// <summary>
/// <c>hive image push NAME</c>: copies an image from this machine's engine or from an archive to
/// the nodes, without a registry.
/// </summary>
internal static class ImageCommands
{
    /// <summary>Maximum number of nodes that fetch the image from others at the same time.</summary>
    public const int AtOnce = 4;

    public static Command Create() =>
        new("image", "Copy images to the nodes without a registry") { Push(), ImageListCommand.Create(), ImageRemoveCommand.Create() };

    private static Command Push()
    {
        var name = new Argument<string>("name") { Description = "An image such as shop:3, or an archive such as ./shop.tar" };
        var rename = new Option<string?>("--name") { Description = "Name for the image of an archive" };
        var only = new Option<string[]>("--node")
        {
            Description = "Only these nodes; the others keep their version (default: all that are Ready)",
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command("push",
            "Copy an image from this machine's engine, or from an archive, to one node. The other nodes fetch it from there")
            { name, only, rename };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string given = parsed.GetRequiredValue(name);
            Task<NodeChoice> ChosenAsync() => NodesAsync(context, parsed.GetValue(only) ?? [], cancellation);
            if (ArchiveSource.IsMeant(given) || parsed.GetValue(rename) is not null)
            {
                using ImageArchive archive = ArchiveSource.Open(given, cancellation);
                ILookup<string, ArchivedImage> named = ArchiveSource.ByName(archive, parsed.GetValue(rename));
                return await PushArchiveAsync(context, archive, named, await ChosenAsync(), cancellation);
            }
            string image = Checked(given);
            IImageSource images = await EngineAsync(cancellation);
            await using var engine = (IAsyncDisposable)images;
            RuntimeImage local = await images.FindImageAsync(image, cancellation)
                ?? throw new UsageException(
                    $"the engine of this machine has no image {image}; `docker images` or `ctr -n k8s.io images ls` lists its images");
            return await PushAsync(context, images, local, image, await ChosenAsync(), cancellation);
        }));
        return command;
    }

    private static string Checked(string name) => ImageReference.TryParse(name, out ImageReference reference)
        ? reference.Name
        : throw new UsageException($"\"{name}\" is not a valid name of an image");

    /// <summary>Pushes the image of an archive under a name to all ready nodes. Returns an exit code.</summary>
    public static async Task<int> PushArchiveAsync(
        CommandContext context, ImageArchive archive, string name, CancellationToken cancellation)
    {
        NodeChoice nodes = await NodesAsync(context, [], cancellation);
        return await PushArchiveAsync(context, archive, ArchiveSource.ByName(archive, name), nodes, cancellation);
    }

    /// <summary>Each node gets the images for its own architecture.</summary>
    private static async Task<int> PushArchiveAsync(CommandContext context, ImageArchive archive, ILookup<string, ArchivedImage> named,
        NodeChoice nodes, CancellationToken cancellation)
    {
        int code = 0;
        foreach (IGrouping<string, ArchivedImage> variants in named)
        {
            string name = Checked(variants.Key);
            Console.WriteLine($"pushing {name}");
            foreach (IGrouping<string, JsonObject> alike in nodes.Chosen.GroupBy(ArchitectureOf))
            {
                if (variants.FirstOrDefault(one => archive.ArchitectureOf(one) is var own && (own == "" || own == alike.Key)) is { } image)
                {
                    var source = new ArchiveSource(archive, image);
                    code |= await PushAsync(context, source, source.Image, name, nodes with { Chosen = [.. alike] }, cancellation);
                    continue;
                }
                string names = string.Join(", ", alike.Select(NameOf));
                await Console.Error.WriteLineAsync(
                    $"{names}: the archive lacks {name} for {alike.Key}; build that, or choose nodes with --node");
                code = CommandContext.Failed;
            }
        }
        return code;
    }

    /// <summary>Docker if it answers, else containerd.</summary>
    private static async Task<IImageSource> EngineAsync(CancellationToken cancellation)
    {
        string docker = RuntimeCatalog.DockerSocket, containerd = RuntimeCatalog.ContainerdSocket;
        if (await DockerRuntime.TryConnectAsync(docker, "", "", cancellation) is { } engine) return engine;
        return await LocalImages.TryConnectAsync(containerd, cancellation)
            ?? throw new UsageException(
                $"no container engine answers at {docker} or {containerd}; DOCKER_HOST=unix://PATH or CONTAINERD_ADDRESS=PATH "
                + "names another one. An archive, such as ./shop.tar, needs no engine");
    }

    private static async Task<int> PushAsync(CommandContext context, IImageSource engine, RuntimeImage local, string image,
        NodeChoice choice, CancellationToken cancellation)
    {
        string[] nodes = [.. choice.Chosen.Select(NameOf)];
        var others = new OtherNodes(context.Client, image, choice.LeftOutAlike);
        ApiAnswer? record = await others.HaveImageAsync(cancellation) ? await others.ReadRecordAsync(cancellation) : null;

        // A new record would replace the versions of the other nodes.
        if (record is { Code: 404 }) return await PushWholeAsync(context, engine, local, image, nodes, cancellation);

        using var exported = new ExportedImage();
        ArchivedBlobs blobs = await exported.ReadAsync(engine, image, cancellation);
        var recorded = new RecordedPush(context.Client, image, blobs) { SparesOtherNodes = record is not null };
        if (await recorded.TryRunAsync(nodes, cancellation) is { } code)
        {
            if (record is { } before) await others.ExplainAsync(before, cancellation);
            return code;
        }
        await Console.Error.WriteLineAsync("warning: this push is not recorded, so a registry's or another node's version may run. "
            + "A record needs version 0.3.0 on all machines, and the right to push to all nodes");
        return await PushWholeAsync(context, engine, local, image, nodes, cancellation);
    }

    /// <summary>The form of a push that releases before 0.3.0 know.</summary>
    private static async Task<int> PushWholeAsync(CommandContext context, IImageSource engine, RuntimeImage local, string image,
        IReadOnlyList<string> nodes, CancellationToken cancellation)
    {
        string? source = null;
        var missing = new Queue<string>();
        foreach (string node in nodes)
        {
            ApiAnswer answer = await context.Client.GetAsync(PathOf(node, image), cancellation);
            var present = NodeImageAnswer.Read(answer.Body);
            if (answer.Ok && present.Id == local.Id)
            {
                Console.WriteLine($"{node} already has the image");
                if (present.Shared) source ??= node;
            }
            else missing.Enqueue(node);
        }
        int failed = 0;
        while (source is null && missing.TryDequeue(out string? first))
        {
            using var progress = new ProgressLine($"{first}: sent");
            ApiAnswer sent = await context.Client.UploadAsync(PathOf(first, image),
                () => new ImageContent(stop => engine.ExportImageAsync(image, stop), image,
                    bytes => progress.Tell(bytes, Math.Max(0, local.Bytes - bytes))), cancellation);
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
    private static async Task<NodeChoice> NodesAsync(CommandContext context, string[] named, CancellationToken cancellation)
    {
        ApiAnswer answer = await context.Client.GetAsync("/api/v1/nodes", cancellation);
        if (!answer.Ok) throw new UsageException($"the nodes cannot be listed: {answer.Message}");
        JsonObject[] all = [.. (answer.Body?["items"] as JsonArray ?? []).OfType<JsonObject>()];
        if (named.FirstOrDefault(name => all.All(node => NameOf(node) != name)) is { } unknown)
        {
            throw new UsageException($"there is no node \"{unknown}\"; `hive get nodes` lists them");
        }
        JsonObject[] chosen = [.. named.Select(name => all.First(node => NameOf(node) == name))];
        if (chosen.Length > 0) return new NodeChoice(chosen, LeftOut: [.. all.Except(chosen)]);
        JsonObject[] fitting = [.. all.Where(IsReady)];
        if (fitting.Length > 0) MentionAbsent(all.Except(fitting));
        return fitting.Length > 0
            ? new NodeChoice(fitting, LeftOut: [])
            : throw new UsageException("no node is Ready; `hive get nodes` shows their states");
    }

    private static void MentionAbsent(IEnumerable<JsonObject> absent)
    {
        foreach (IGrouping<bool, string> nodes in absent.GroupBy(IgnoresRecords, NameOf))
        {
            string outlook = nodes.Key
                ? "A node of a release before 0.3.0 keeps its former version, so push again when it is back"
                : "Such a node fetches the image from the others when a pod needs it";
            Console.Error.WriteLine($"not Ready: {string.Join(", ", nodes)}. {outlook}");
        }
    }

    private static bool IgnoresRecords(JsonObject node) =>
        HiveRelease.FromKubernetes((string?)node["status"]?["nodeInfo"]?["kubeletVersion"]).Version is "0.1.0" or "0.2.0";

    private static string ArchitectureOf(JsonObject node) => $"{node["status"]?["nodeInfo"]?["architecture"]}";

    public static string NameOf(JsonObject node) => $"{node["metadata"]?["name"]}";

    public static bool IsReady(JsonObject node) =>
        (node["status"]?["conditions"] as JsonArray)?.Any(
            condition => (string?)condition?["type"] == "Ready" && (string?)condition["status"] == "True") == true;

    public static bool Tell(string node, ApiAnswer answer, string? from = null)
    {
        if (answer.Ok) Console.WriteLine(from is null ? $"{node} received the image" : $"{node} received the image from {from}");
        else CommandContext.Complain(answer, node);
        return answer.Ok;
    }

    public static string PathOf(string node, string image) =>
        $"/hive/v1/nodes/{Uri.EscapeDataString(node)}/image?name={Uri.EscapeDataString(image)}";

    /// <param name="LeftOut">The nodes that <c>--node</c> does not name. Empty without that option.</param>
    private sealed record NodeChoice(JsonObject[] Chosen, JsonObject[] LeftOut)
    {
        /// <summary>Nodes of another architecture have their own version in any case.</summary>
        public JsonObject[] LeftOutAlike => [.. LeftOut.Where(node => Chosen.Select(ArchitectureOf).Contains(ArchitectureOf(node)))];
    }
}
