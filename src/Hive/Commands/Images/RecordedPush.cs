using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Images;
using Hive.Images.Pushed;
using Hive.Objects.Contracts;
using Hive.Terminal;

namespace Hive.Commands.Images;

/// <summary>
/// Pushes one version of an image. The first node gets the blobs that it lacks from this machine, and the
/// others from the first. The queens record the version as soon as one node has installed it.
/// </summary>
internal sealed class RecordedPush(KubernetesClient client, string image, ArchivedBlobs blobs)
{
    /// <summary>A node asks first for the manifest, and then for the blobs that the manifest names.</summary>
    private const int Rounds = 2;

    private readonly HashSet<string> _installed = [];

    /// <summary>True if the nodes that are not named keep the version of the record.</summary>
    public bool SparesOtherNodes { get; init; }

    /// <summary>Returns the exit code. Returns null, and changes nothing, if a queen or node takes only whole archives.</summary>
    public async Task<int?> TryRunAsync(IReadOnlyList<string> nodes, CancellationToken cancellation)
    {
        Task<ApiAnswer> AskAsync(string node, CancellationToken stop) => client.GetAsync(PathOf(node, blobs.Version), stop);

        IReadOnlyDictionary<string, ApiAnswer> states = await NodePoll.AskAllAsync(nodes, AskAsync, TimeProvider.System, cancellation);
        List<string> answering = [];
        foreach (string node in nodes)
        {
            if (!states.TryGetValue(node, out var state))
            {
                Output.Error($"{node} does not answer; see {ShellCommand.Cite($"hive why node/{node}")}");
                continue;
            }
            answering.Add(node);
            var present = NodeImageAnswer.Read(state.Body);
            if (state.Code is 404 or 501 || (state.Ok && present.Missing is null)) return null;
            if (state.Ok && present.Installed) _installed.Add(node);
        }
        var waiting = new Queue<string>(answering.OrderByDescending(_installed.Contains));
        string? source = null;
        int failures = nodes.Count - answering.Count;
        while (source is null && waiting.TryDequeue(out string? first))
        {
            if (await UploadAsync(first, cancellation) && await InstallAsync(first, source: null, cancellation)) source = first;
            else failures++;
        }
        var options = new ParallelOptions { MaxDegreeOfParallelism = ImageCommands.AtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(waiting, options, async (node, stop) =>
        {
            if (!await InstallAsync(node, source, stop)) Interlocked.Increment(ref failures);
        });
        if (failures == 0) return 0;
        bool isRecordedForAll = source is not null && !SparesOtherNodes;
        if (isRecordedForAll)
        {
            Output.Error($"new containers run this version of {image}, and wait on a node until it can fetch it. "
                + "Push it again. Otherwise this version is lost if the nodes that have it fail");
        }
        return CommandContext.Failed;
    }

    private async Task<bool> UploadAsync(string node, CancellationToken cancellation)
    {
        for (int round = 0; round < Rounds; round++)
        {
            ApiAnswer state = await client.GetAsync(PathOf(node, blobs.Version), cancellation);
            if (!state.Ok) return ImageCommands.Tell(node, state);
            foreach (string missing in NodeImageAnswer.Read(state.Body).Missing ?? [])
            {
                ApiAnswer sent = await SendAsync(node, Digest.Parse(missing), cancellation);
                if (!sent.Ok) return ImageCommands.Tell(node, sent);
            }
        }
        return true;
    }

    private async Task<ApiAnswer> SendAsync(string node, Digest blob, CancellationToken cancellation)
    {
        await using Stream measured = blobs.Open(blob);
        using var progress = new ProgressLine($"{node}: {blob.Hex[..12]}: sent");
        ImageContent Content() =>
            new(_ => Task.FromResult<Stream?>(blobs.Open(blob)), image, bytes => progress.Tell(bytes, measured.Length - bytes));
        return await client.UploadAsync(PathOf(node, blob), Content, cancellation);
    }

    /// <summary>A node that has the version is asked too, because the record may name another one after an undo.</summary>
    private async Task<bool> InstallAsync(string node, string? source, CancellationToken cancellation)
    {
        string path = PathOf(node, blobs.Version) + (source is null ? "" : $"&from={Uri.EscapeDataString(source)}");
        if (SparesOtherNodes) path += "&only=true";
        ApiAnswer answer = await client.SendAsync(HttpMethod.Post, path, null, KubernetesClient.Json, KubernetesClient.Json, cancellation);
        if (!answer.Ok || !_installed.Contains(node)) return ImageCommands.Tell(node, answer, source);
        Console.WriteLine($"{node} already has the image");
        return true;
    }

    private string PathOf(string node, Digest digest) => $"{ImageCommands.PathOf(node, image)}&digest={digest}";
}
