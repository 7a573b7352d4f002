using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>Which images with the key <c>build</c> a command builds.</summary>
internal enum BuildChoice { None, Missing, All }

/// <summary>Does for a Compose project what <c>docker compose up</c> does: builds, makes volumes, and starts services in order.</summary>
internal sealed class ComposeApply
{
    private readonly CommandContext _context;
    private readonly ProjectChange _change;
    private readonly PushedImage[]? _records;

    private ComposeApply(CommandContext context, ProjectChange change, PushedImage[]? records) =>
        (_context, _change, _records) = (context, change, records);

    /// <summary>Reads the files and the cluster, and changes nothing.</summary>
    public static async Task<ComposeApply> PrepareAsync(
        CommandContext context, ComposeInput input, bool removesOrphans, CancellationToken cancellation)
    {
        Translation written = input.TranslateAll();
        LiveProject live = await LiveProject.ReadAsync(context.Client, input, cancellation);
        PushedImage[]? records = await ImageFacts.ReadRecordsAsync(context.Client, cancellation);
        if (records is null && live.OfActiveServices().Any())
        {
            await Console.Error.WriteLineAsync("Warning: you may not list pushedimages, so a push under the same tag needs `hive restart`");
        }
        input.Images = ImageFacts.Gather(written, live, records, input.Source.OneOff);
        input.Running.UnionWith(written.Services.Where(live.IsUp).Select(service => service.Name));
        bool hasEarlierRelease = await EarlierRelease.IsRunningAsync(context.Client, cancellation);
        input.Secrets = new([.. live.Secrets], ProjectRecord.ReadSalt(live.Record)) { NodesReadHiddenCommands = !hasEarlierRelease };
        input.PresentJobs = [.. live.UnfailedJobs.Select(job => job.Name)];
        Translation translation = input.Translate();
        await new ClaimFiller(context.Client, input.Namespace, cancellation).CheckAsync(translation.Claims, live);
        if (hasEarlierRelease) EarlierRelease.Mention();
        ClaimFiller.MentionCopies(translation.Claims, live, input);
        var change = new ProjectChange(input, live, translation, live.OrphansExceptCommands(removesOrphans));
        change.Check();
        return new(context, change, records);
    }

    /// <summary>Names what an apply does besides writing the objects.</summary>
    public static IEnumerable<string> ClientSteps(Translation translation)
    {
        foreach (ImageBuild build in BuildsOf(translation)) yield return $"build the image {build.Image}";
        foreach (ClaimPlan plan in translation.Claims.Where(plan => plan.Source is not null))
        {
            yield return $"copy {plan.Source} into the claim {plan.Claim.Name}";
        }
        foreach (FileImage files in translation.Services.SelectMany(service => service.Files).Distinct())
        {
            yield return $"push {files.Source} as the image {files.Image}";
        }
        if (translation.Services.Any(service => service.Needs.Count > 0)) yield return "start the services in the order of depends_on";
    }

    public void MentionBuilds()
    {
        foreach (ImageBuild build in BuildsOf(_change.Translation))
        {
            Console.Error.WriteLine($"Warning: the image {build.Image} is not built now, so a change of its sources does not show");
        }
    }

    /// <summary>Makes all changes on a copy of the cluster.</summary>
    /// <param name="applied">Gets the changes.</param>
    public Task<int> RehearseAsync(CommandContext branch, List<AppliedObject> applied, CancellationToken cancellation) =>
        new ProjectTrial(_context, _change, cancellation).RehearseAsync(branch, applied);

    /// <summary>Prints what an apply would write and delete.</summary>
    public async Task<int> PretendAsync(DryRun dryRun, CancellationToken cancellation)
    {
        MentionBuilds();
        var trial = new ProjectTrial(_context, _change, cancellation);
        if (dryRun == DryRun.Server && !await trial.IsAcceptedAsync()) return CommandContext.Failed;
        foreach (HiveObject value in _change.Deleted) Console.WriteLine($"{ObjectReader.TitleOf(value)} deleted (dry run)");
        var applier = new ManifestApplier(_context, null, Console.Out, DryRun.Client);
        return await applier.ApplyAsync([.. _change.Translation.Objects.Where(_change.Live.NeedsWrite)], cancellation);
    }

    public async Task<int> RunAsync(BuildChoice builds, bool pulls, WaitOptions wait, CancellationToken cancellation)
    {
        (ComposeInput input, LiveProject live, Translation written, _) = _change;
        if (!await new ProjectTrial(_context, _change, cancellation).IsAcceptedAsync()) throw new RefusalException("nothing was changed");
        await BuildAsync(builds, cancellation);
        await PushFilesAsync(cancellation);

        // The pods that pull the images need the namespace.
        var applier = new ManifestApplier(_context, null, Console.Out);
        Manifest[] space = live.NeedsWrite(written.Namespace) ? [written.Namespace] : [];
        if (await applier.ApplyAsync(space, cancellation) != 0) return CommandContext.Failed;
        await new ImagePulls(_context, input, wait, cancellation).RunAsync(written.Services, live, pulls);

        ProjectChange change = _change.Retranslated();
        await new ProjectTrial(_context, change, cancellation).RefuseStrandingAsync();
        if (await applier.ApplyAsync(ProjectRecord.Describe(change), cancellation) != 0) return CommandContext.Failed;
        await new NetworkMembership(_context.Client, input.Namespace, cancellation).JoinAsync(change.Translation.SharedNetworks);
        if (!await new ProjectWriter(_context, applier, wait, cancellation).TryWriteAsync(change)) return CommandContext.Failed;
        return await RolloutWait.FinishAsync(_context, 0, applier.Written, wait, cancellation);
    }

    private async Task BuildAsync(BuildChoice choice, CancellationToken cancellation)
    {
        IReadOnlyDictionary<string, string> known = _change.Input.Images.Built;
        bool IsWanted(ImageBuild build) => choice == BuildChoice.All || (choice == BuildChoice.Missing && !known.ContainsKey(build.Image));

        ImageBuild[] wanted = [.. BuildsOf(_change.Translation).Where(IsWanted)];
        if (wanted.Length == 0) return;
        Dictionary<string, string> built = await ImageBuilder.BuildAndPushAsync(_context, wanted, cancellation);
        _change.Input.Images.Built = built.UnionBy(known, image => image.Key).ToDictionary();
    }

    private async Task PushFilesAsync(CancellationToken cancellation)
    {
        IEnumerable<FileImage> missing = _change.Translation.Services.SelectMany(
            service => service.Files.Where(files => !ImageFacts.IsPushed(files, _change.Live.FindTemplate(service), _records)));
        foreach (FileImage files in missing.Distinct())
        {
            if (_records is null) throw new RefusalException($"only an administrator can push {files.Source}; no service was changed");
            await FileImages.PushAsync(_context, files, cancellation);
        }
    }

    private static ImageBuild[] BuildsOf(Translation translation) =>
        [.. translation.Services.Select(service => service.Build).OfType<ImageBuild>().DistinctBy(build => build.Image)];
}
