using System.IO.Pipelines;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Platform;
using Hive.Transfer.Operations;
using Hive.Transfer.Reading;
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

    /// <summary>Returns a new claim with its node, if it needs a certain one.</summary>
    public static Manifest Placed(ClaimPlan plan, ClaimPlacement placement) =>
        Annotated(plan.Claim, VolumeAnnotations.SelectedNode, placement.NodeOf(plan.Claim.Name));

    /// <summary>The manifest by which a claim is created.</summary>
    public static Manifest Held(ClaimPlan plan, ClaimPlacement placement, ComposeInput input)
    {
        Manifest claim = Annotated(Placed(plan, placement), ComposeNames.CopiedAnnotation, DigestOf(plan, input));
        return Annotated(claim, LocalStorage.AwaitingData, plan.Source is null ? null : Mark);
    }

    /// <summary>Tells that a path is copied only once: before the copy, and whenever the path differs from it.</summary>
    public static void MentionCopies(IEnumerable<ClaimPlan> plans, LiveProject live, ComposeInput input)
    {
        foreach (ClaimPlan plan in plans.Where(plan => plan.ComparedPath is not null))
        {
            string? warning = live.Find(plan.Claim) is { } present ? CompareCopy(plan, present, input) : DescribeFirstCopy(plan);
            if (warning is not null) Console.Error.WriteLine(TerminalText.Line($"Warning: {plan.ComparedPath} {warning}"));
        }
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

    public async Task FillAsync(IReadOnlyList<ClaimPlan> plans, ClaimPlacement placement)
    {
        foreach (PersistentVolumeClaim claim in await _reader.ListAsync<PersistentVolumeClaim>())
        {
            ClaimPlan? plan = plans.FirstOrDefault(one => one.Claim.Name == claim.Name);
            if (plan is null) continue;
            MentionDifference(claim, VolumeObjects.Read<PersistentVolumeClaim>(plan.Claim.Document));
            if (plan.Source is null || claim.Metadata.Annotations.Get(LocalStorage.AwaitingData) != Mark) continue;

            Console.WriteLine($"copying {plan.Source} into the claim {claim.Name}");
            bool isBound = claim.Spec.VolumeName.Length > 0;
            string? node = isBound ? null : placement.NodeOf(claim.Name);
            if (!isBound && node is null && !plan.NodeSelector.IsEmpty)
            {
                throw new RefusalException($"the claim {claim.Name} needs a ready node with the labels {plan.NodeSelector}");
            }
            await CopyAsync(plan.Source, new ClaimData(client, space, claim.Name, cancellation), node);
        }
    }

    private static void MentionDifference(PersistentVolumeClaim present, PersistentVolumeClaim wanted)
    {
        bool isSmaller = present.Spec.Resources.Requests["storage"] < wanted.Spec.Resources.Requests["storage"];
        bool hasOtherClass = wanted.Spec.StorageClassName is { } name && name != present.Spec.StorageClassName;
        if (isSmaller || hasOtherClass) Console.Error.WriteLine($"Warning: the claim {present.Name} exists, and keeps its size and class");
    }

    private static string DescribeFirstCopy(ClaimPlan plan) => plan.Source is null
        ? $"has no files on this machine, so the claim {plan.Claim.Name} starts empty"
        : $"is copied once into the claim {plan.Claim.Name}. Later changes on this machine do not arrive";

    /// <summary>Returns null if the claim has got the files that the path has now, or if the path has none.</summary>
    private static string? CompareCopy(ClaimPlan plan, HiveObject present, ComposeInput input)
    {
        if (plan.Source is null) return null;
        string? copied = present.Metadata.Annotations.Get(ComposeNames.CopiedAnnotation), digest = DigestOf(plan, input);
        if (copied is not null && copied == digest) return null;

        bool isComparable = copied is not null && digest is not null;
        string verb = isComparable ? "differs" : "may differ";
        string deletion = ShellCommand.Cite($"hive delete -n {input.Namespace} pvc {present.Name}");
        return $"{verb} from what was copied into the claim {present.Name}, and does not arrive. "
            + "If the service only reads it, add :ro. To keep the claim without this warning, choose volume under x-hive's mounts. "
            + $"To replace the claim's files, delete the project, run {deletion}, and apply again";
    }

    /// <summary>Returns null if the claim is compared with no path, or if the user may not read that path.</summary>
    private static string? DigestOf(ClaimPlan plan, ComposeInput input)
    {
        try
        {
            return plan.ComparedPath is null ? null : input.Secrets.Conceal(input.Files.DigestOf(plan.ComparedPath));
        }
        catch (UserFileException)
        {
            // A container under Docker may have written files that only root can read. Only a copy needs them.
            return null;
        }
    }

    private static Manifest Annotated(Manifest claim, string key, string? value)
    {
        if (value is null) return claim;
        var document = (JsonObject)claim.Document.DeepClone();
        JsonNode annotations = document["metadata"]!["annotations"] ??= new JsonObject();
        annotations[key] = value;
        return claim with { Document = document };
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

    private void Pack(string source, PipeWriter pipe)
    {
        using Stream archive = pipe.AsStream();
        PathArchive.Pack(source, archive, cancellation);
    }
}
