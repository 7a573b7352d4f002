using System.Formats.Tar;
using System.IO.Pipelines;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Context;
using Hive.Images.Volumes;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Applying;

/// <summary>
/// Copies the folders of a Compose project into their new claims. A claim is created with a mark that
/// holds its pods back, and only a whole copy removes the mark. So a claim is filled exactly once.
/// </summary>
internal sealed class ClaimFiller(KubernetesClient client, string space, CancellationToken cancellation)
{
    private const string Mark = "the apply of its Compose file has not copied the files yet";

    private readonly ObjectReader _reader = new(client, space, cancellation);

    /// <summary>The manifest by which a claim is created.</summary>
    public static Manifest Held(ClaimPlan plan)
    {
        if (plan.Source is null) return plan.Claim;
        var document = (JsonObject)plan.Claim.Document.DeepClone();
        document["metadata"]!["annotations"] = new JsonObject { [LocalStorage.AwaitingData] = Mark };
        return plan.Claim with { Document = document };
    }

    /// <summary>Refuses, before anything is written, a claim that would hold its pods back for good.</summary>
    public async Task CheckAsync(IReadOnlyList<ClaimPlan> plans, LiveProject live)
    {
        foreach (ClaimPlan plan in plans)
        {
            HiveObject? present = live.Find(plan.Claim);
            bool isHeld = present?.Metadata.Annotations.Get(LocalStorage.AwaitingData) == Mark;
            if (isHeld && plan.Source is null)
            {
                string deletion = ShellCommand.Cite($"hive delete -n {space} pvc {plan.Claim.Name}");
                throw new RefusalException($"the claim {plan.Claim.Name} waits for files that are not here. Add them, or run {deletion}");
            }
            bool needsCopy = isHeld || (present is null && plan.Source is not null);
            if (!needsCopy) continue;
            ApiAnswer volumes = await client.GetAsync("/api/v1/persistentvolumes?limit=1", cancellation);
            if (volumes.Code != 403) continue;
            throw new RefusalException($"only an administrator can copy {plan.Source} into a claim. "
                + "Ask one for the first apply, or use a named volume and `hive cp`");
        }
    }

    public async Task FillAsync(IReadOnlyList<ClaimPlan> plans)
    {
        foreach (PersistentVolumeClaim claim in await _reader.ListAsync<PersistentVolumeClaim>())
        {
            ClaimPlan? plan = plans.FirstOrDefault(one => one.Claim.Name == claim.Name);
            if (plan is null) continue;
            MentionDifference(claim, VolumeObjects.Read<PersistentVolumeClaim>(plan.Claim.Document));
            if (plan.Source is null || claim.Metadata.Annotations.Get(LocalStorage.AwaitingData) != Mark) continue;

            Console.WriteLine($"copying {plan.Source} into the claim {claim.Name}");
            string? node = claim.Spec.VolumeName.Length > 0 ? null : await ChooseNodeAsync(plan);
            await CopyAsync(plan.Source, new ClaimData(client, space, claim.Name, cancellation), node);
        }
    }

    private static void MentionDifference(PersistentVolumeClaim present, PersistentVolumeClaim wanted)
    {
        bool isSmaller = present.Spec.Resources.Requests["storage"] < wanted.Spec.Resources.Requests["storage"];
        bool hasOtherClass = wanted.Spec.StorageClassName is { } name && name != present.Spec.StorageClassName;
        if (isSmaller || hasOtherClass) Console.Error.WriteLine($"Warning: the claim {present.Name} exists, and keeps its size and class");
    }

    /// <summary>Returns null if any node will do.</summary>
    private async Task<string?> ChooseNodeAsync(ClaimPlan plan)
    {
        string[] bound = [.. (await _reader.ListAsync<PersistentVolumeClaim>())
            .Where(claim => plan.Companions.Contains(claim.Name))
            .Select(claim => claim.Spec.VolumeName)];
        string? taken = (await _reader.ListAsync<PersistentVolume>())
            .Where(volume => bound.Contains(volume.Name) && LocalStorage.Owns(volume))
            .Select(LocalStorage.NodeOf)
            .FirstOrDefault();
        if (taken is not null || plan.NodeSelector.IsEmpty) return taken;

        Node[] selected = await _reader.ListAsync<Node>(plan.NodeSelector.ToString());
        return selected.FirstOrDefault(node => NodeFit.Obstacle(node, []) is null)?.Name
            ?? throw new RefusalException($"the claim {plan.Claim.Name} needs a ready node with the labels {plan.NodeSelector}");
    }

    private async Task CopyAsync(string source, ClaimData claim, string? node)
    {
        var pipe = new Pipe();
        Task packing = Task.Run(() => Pack(source, pipe.Writer), CancellationToken.None);
        try
        {
            await claim.LoadAsync(pipe.Reader.AsStream(), node);
        }
        finally
        {
            await pipe.Reader.CompleteAsync();
            await packing;
        }
    }

    /// <summary>After a failure the archive has no end, so the node keeps nothing of it.</summary>
    private void Pack(string source, PipeWriter pipe)
    {
        using Stream archive = pipe.AsStream();
        try
        {
            string resolved = LocalProjectFiles.Resolve(source);
            if (Directory.Exists(resolved)) VolumeArchive.Pack(resolved, archive, cancellation);
            else PackFile(resolved, Path.GetFileName(source), archive);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RefusalException($"cannot copy {source}: {failure.Message}");
        }
    }

    private static void PackFile(string path, string name, Stream archive)
    {
        var tar = new TarWriter(archive, leaveOpen: true);
        tar.WriteEntry(path, name);
        // This writes the end of the archive, so it must not run after a failure.
        tar.Dispose();
    }
}
