using System.Security.Cryptography;
using Hive.Client.Kubernetes;
using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Objects.Yaml;

namespace Hive.Commands.Applying;

/// <summary>Which images with the key <c>build</c> a command builds.</summary>
internal enum BuildChoice { None, Missing, All }

/// <summary>Does for a Compose project what <c>docker compose up</c> does: builds, makes volumes, and starts services in order.</summary>
internal sealed class ComposeApply
{
    private const int SaltBytes = 32;

    /// <summary>The only release that runs Compose projects, and knows no <see cref="RestartOnFailure"/>.</summary>
    private const string ReleaseWithoutSteps = "0.3.0";

    private readonly CommandContext _context;
    private readonly ComposeInput _input;
    private readonly HashSet<string> _applied = [], _startedSteps = [];
    private readonly PushedImage[]? _records;
    private LiveProject _live;
    private HiveObject[] _orphans;
    private Translation _translation;

    private ComposeApply(
        CommandContext context, ComposeInput input, LiveProject live, Translation translation, PushedImage[]? records, bool removesOrphans)
    {
        (_context, _input, _live, _translation, _records) = (context, input, live, translation, records);
        _orphans = live.Orphans(removesOrphans);
        live.CheckOwnership(translation);
        live.CheckWriters(translation, _orphans);
        foreach (ServicePlan service in translation.Services) live.CheckMounts(service);
    }

    private enum PassResult { Written, Refused, FoundImageVolumes }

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
        input.Secrets = new KnownSecrets([.. live.Secrets], RandomNumberGenerator.GetBytes(SaltBytes));
        Translation translation = input.Translate();
        await new ClaimFiller(context.Client, input.Namespace, cancellation).CheckAsync(translation.Claims, live);
        await MentionOldQueenAsync(context, translation, cancellation);
        ClaimFiller.MentionCopies(translation.Claims, live, input);
        return new(context, input, live, translation, records, removesOrphans);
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
        foreach (ImageBuild build in BuildsOf(_translation))
        {
            Console.Error.WriteLine($"Warning: the image {build.Image} is not built now, so a change of its sources does not show");
        }
    }

    /// <summary>Makes all changes on a copy of the cluster.</summary>
    /// <param name="applied">Gets the changes.</param>
    public async Task<int> RehearseAsync(CommandContext branch, List<AppliedObject> applied, CancellationToken cancellation) =>
        await RehearseAsync(branch, applied, await PlaceClaimsAsync(cancellation), showsWarnings: true, cancellation);

    private async Task<int> RehearseAsync(
        CommandContext branch, List<AppliedObject> applied, ClaimPlacement placement, bool showsWarnings, CancellationToken cancellation)
    {
        foreach (HiveObject value in _translation.Services.SelectMany(_live.Replaced).Concat(_orphans))
        {
            await LiveProject.DeleteAsync(branch.Client, value, waits: false, cancellation);
            applied.Add(new AppliedObject(ObjectReader.TitleOf(value), value.Namespace, IsNew: false, []) { IsDeleted = true });
        }
        var applier = new ManifestApplier(branch, null, TextWriter.Null) { Applied = applied, ShowsWarnings = showsWarnings };
        IEnumerable<Manifest> claims = _translation.Claims.Select(plan => ClaimFiller.Placed(plan, placement));
        Manifest[] objects = [_translation.Namespace, .. claims, .. _translation.Services.SelectMany(service => service.Objects)];
        return await applier.ApplyAsync([.. objects.Where(_live.NeedsWrite)], cancellation);
    }

    /// <summary>Prints what an apply would write and delete.</summary>
    public async Task<int> PretendAsync(DryRun dryRun, CancellationToken cancellation)
    {
        MentionBuilds();
        if (dryRun == DryRun.Server && !await IsAcceptedAsync(cancellation)) return CommandContext.Failed;
        foreach (HiveObject value in _translation.Services.SelectMany(_live.Replaced).Concat(_orphans))
        {
            Console.WriteLine($"{ObjectReader.TitleOf(value)} deleted (dry run)");
        }
        var applier = new ManifestApplier(_context, null, Console.Out, DryRun.Client);
        return await applier.ApplyAsync([.. _translation.Objects.Where(_live.NeedsWrite)], cancellation);
    }

    public async Task<int> RunAsync(BuildChoice builds, bool pulls, WaitOptions wait, CancellationToken cancellation)
    {
        if (!await IsAcceptedAsync(cancellation)) throw new RefusalException("nothing was changed");
        var applier = new ManifestApplier(_context, null, Console.Out);
        await BuildAsync(builds, cancellation);
        await PushFilesAsync(cancellation);

        // The pods that pull the images need the namespace.
        Manifest[] space = _live.NeedsWrite(_translation.Namespace) ? [_translation.Namespace] : [];
        if (await applier.ApplyAsync(space, cancellation) != 0) return CommandContext.Failed;
        await new ImagePulls(_context, _input, wait, cancellation).RunAsync(_translation.Services, _live, pulls);
        _translation = _input.Translate();
        await RefuseStrandingAsync(cancellation);
        Manifest[] digests = KeptDigests.Describe(_input, _translation, _live);
        if (await applier.ApplyAsync(digests, cancellation) != 0) return CommandContext.Failed;

        var search = new ImageVolumeSearch(_context, wait, cancellation);
        PassResult result = await WriteAsync(applier, search, wait, cancellation);
        // The search looks at each service only once, so this ends.
        while (result == PassResult.FoundImageVolumes)
        {
            _live = await LiveProject.ReadAsync(_context.Client, _input, cancellation);
            _orphans = [];
            _translation = _input.Translate();
            result = await WriteAsync(applier, search, wait, cancellation);
        }
        if (result == PassResult.Refused) return CommandContext.Failed;
        return await RolloutWait.FinishAsync(_context, 0, applier.Written, wait, cancellation);
    }

    private async Task<PassResult> WriteAsync(
        ManifestApplier applier, ImageVolumeSearch search, WaitOptions wait, CancellationToken cancellation)
    {
        ClaimPlacement placement = await PlaceClaimsAsync(cancellation);
        IEnumerable<ClaimPlan> missing = _translation.Claims.Where(plan => _live.NeedsWrite(plan.Claim));
        Manifest[] claims = [.. missing.Select(plan => ClaimFiller.Held(plan, placement, _input.Files))];
        if (await applier.ApplyAsync(claims, cancellation) != 0) return PassResult.Refused;
        await new ClaimFiller(_context.Client, _input.Namespace, cancellation).FillAsync(_translation.Claims, placement);
        await ComposeRemoval.DeleteAsync(_context, _orphans, cancellation);

        // A service that starts early must not get the address of a pod that this apply replaces later.
        Manifest[] addresses = [.. _translation.Services.SelectMany(_live.NewLastingAddress)];
        if (await applier.ApplyAsync(TakeUnapplied(addresses), cancellation) != 0) return PassResult.Refused;

        foreach (ServicePlan service in _translation.Services)
        {
            bool hasLearned = await LearnImageVolumesAsync(search, service.Needs.Select(ServiceOf));
            if (hasLearned) return PassResult.FoundImageVolumes;

            // A step runs once in each apply, even if the new claim of a neighbour has changed its template.
            bool isStep = RestartOnFailure.IsStep(LiveProject.TemplateOf(service));
            if (_startedSteps.Contains(service.Name)) continue;
            if (isStep) _startedSteps.Add(service.Name);

            await AwaitNeedsAsync(service, wait, cancellation);
            await ComposeRemoval.DeleteAsync(_context, [.. _live.Replaced(service)], cancellation);
            // The workload must not start without its network policy.
            if (await applier.ApplyAsync(TakeUnapplied(service.Objects.SkipLast(1)), cancellation) != 0) return PassResult.Refused;
            if (await applier.ApplyAsync(TakeUnapplied([service.Workload]), cancellation) != 0) return PassResult.Refused;
            await ComposeRemoval.DeleteAsync(_context, [.. _live.UnusedFiles(service)], cancellation);
        }
        return await LearnImageVolumesAsync(search, _translation.Services) ? PassResult.FoundImageVolumes : PassResult.Written;
    }

    private static async Task MentionOldQueenAsync(CommandContext context, Translation translation, CancellationToken cancellation)
    {
        if (!translation.Services.Select(LiveProject.TemplateOf).Any(template => RestartOnFailure.AppliesTo(template.Metadata))) return;
        ApiAnswer answer = await context.Client.GetAsync("/version", cancellation);
        if (HiveRelease.FromKubernetes((string?)answer.Body?["gitVersion"]).Version != ReleaseWithoutSteps) return;
        await Console.Error.WriteLineAsync(
            "Warning: this cluster restarts a service also after exit code 0, and gives no lasting addresses. "
            + "Upgrade it, or add x-hive: {job: true} to each step that must run once");
    }

    private Task<ClaimPlacement> PlaceClaimsAsync(CancellationToken cancellation) =>
        ClaimPlacement.PlanAsync(_context.Client, _input.Namespace, _translation.Claims, _live, cancellation);

    private async Task RefuseStrandingAsync(CancellationToken cancellation)
    {
        ClaimPlacement placement = await PlaceClaimsAsync(cancellation);
        Task<int> RehearseQuietlyAsync(CommandContext branch) => RehearseAsync(branch, [], placement, showsWarnings: false, cancellation);

        var stranded = new StrandedServices(_translation, _live, placement, _input.Namespace);
        await stranded.RefuseAsync(_context, RehearseQuietlyAsync, cancellation);
    }

    private async Task BuildAsync(BuildChoice choice, CancellationToken cancellation)
    {
        IReadOnlyDictionary<string, string> known = _input.Images.Built;
        bool IsWanted(ImageBuild build) => choice == BuildChoice.All || (choice == BuildChoice.Missing && !known.ContainsKey(build.Image));

        ImageBuild[] wanted = [.. BuildsOf(_translation).Where(IsWanted)];
        if (wanted.Length == 0) return;
        Dictionary<string, string> built = await ImageBuilder.BuildAndPushAsync(_context, wanted, cancellation);
        _input.Images.Built = built.UnionBy(known, image => image.Key).ToDictionary();
    }

    private async Task PushFilesAsync(CancellationToken cancellation)
    {
        IEnumerable<FileImage> missing = _translation.Services.SelectMany(
            service => service.Files.Where(files => !ImageFacts.IsPushed(files, _live.FindTemplate(service), _records)));
        foreach (FileImage files in missing.Distinct())
        {
            if (_records is null) throw new RefusalException($"only an administrator can push {files.Source}; no service was changed");
            await FileImages.PushAsync(_context, files, cancellation);
        }
    }

    /// <summary>Returns the manifests that this command has not applied yet, and counts them as applied.</summary>
    private Manifest[] TakeUnapplied(IEnumerable<Manifest> manifests)
    {
        Manifest[] unapplied = [.. manifests.Where(one => !_applied.Contains(one.Document.ToJsonString()))];
        _applied.UnionWith(unapplied.Select(one => one.Document.ToJsonString()));
        return unapplied;
    }

    /// <summary>Returns true if one of the applied services needs a further claim.</summary>
    private async Task<bool> LearnImageVolumesAsync(ImageVolumeSearch search, IEnumerable<ServicePlan> applied)
    {
        Dictionary<string, string[]> found = await search.RunAsync(applied);
        foreach ((string service, string[] paths) in found)
        {
            Console.WriteLine($"{service}: adding a claim for each VOLUME of its image: {TerminalText.Line(ImageVolumeGuard.Join(paths))}");
            _startedSteps.Remove(service);
            _input.Images.Volumes[service] = [.. _input.Images.Volumes[service].Union(paths)];
        }
        return found.Count > 0;
    }

    private ServicePlan ServiceOf(Prerequisite need) => _translation.Services.Single(service => service.Name == need.Service);

    private static ImageBuild[] BuildsOf(Translation translation) =>
        [.. translation.Services.Select(service => service.Build).OfType<ImageBuild>().DistinctBy(build => build.Image)];

    /// <summary>Lets the server check each object before the first one is written.</summary>
    private async Task<bool> IsAcceptedAsync(CancellationToken cancellation)
    {
        HiveObject[] replaced = [.. _translation.Services.SelectMany(_live.Replaced)];
        Manifest[] checkable = [.. _translation.Objects.Where(one => _live.NeedsWrite(one) && !replaced.Contains(_live.Find(one)))];
        Task<int> CheckAsync(CommandContext place, DryRun dryRun) =>
            new ManifestApplier(place, null, TextWriter.Null, dryRun) { ShowsWarnings = false }.ApplyAsync(checkable, cancellation);

        // A dry run needs the namespace, so a new project is tried on a copy of the cluster.
        int code = _live.NeedsWrite(_translation.Namespace)
            ? await ClusterBranch.WithAsync(_context, "", "the trial", branch => CheckAsync(branch, DryRun.None), cancellation)
            : await CheckAsync(_context, DryRun.Server);
        return code == 0;
    }

    private async Task AwaitNeedsAsync(ServicePlan service, WaitOptions wait, CancellationToken cancellation)
    {
        foreach (Prerequisite need in service.Needs)
        {
            var target = WaitTarget.Of(ServiceOf(need).Workload.Document);
            WaitGoal goal = need.MustBeReady ? WaitGoal.Ready : WaitGoal.Started;
            bool isMet = await RolloutWait.UntilAsync(_context, [target], goal, wait, cancellation);
            if (isMet || !need.IsRequired) continue;
            IEnumerable<string> left = _input.Source.Services.SkipWhile(name => name != service.Name);
            throw new RefusalException($"{service.Name} depends on {need.Service}. Not applied: {string.Join(", ", left)}");
        }
    }
}
