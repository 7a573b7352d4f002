using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Shell.CsiApi;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// Lets CSI drivers mount the volumes of pods, and unmount them. A mount is recorded before the first
/// call and forgotten after the last, and every call can be repeated. So a crash at any point is safe.
/// </summary>
internal sealed class CsiVolumes : IVolumeDriver
{
    private readonly IQueenLink _link;
    private readonly string? _root;
    private readonly CsiRegistry _registry;
    private readonly CsiMounts _mounts;
    private readonly CsiReporter _reporter;
    private readonly CsiInputs _inputs;

    /// <summary>A driver may get only one call at a time for each volume.</summary>
    private readonly Gates _gates = new();

    public CsiVolumes(IQueenLink link, DroneOptions options)
    {
        (_link, _root) = (link, options.VarFolder is { } folder ? Path.Combine(folder, "lib", "kubelet") : null);
        _registry = new CsiRegistry(_root, options.Clock, options.Log);
        _mounts = new CsiMounts(options.DataDirectory);
        _reporter = new CsiReporter(link, _registry, _mounts, options);
        _inputs = new CsiInputs(link, options);
        _registry.Changed += _reporter.ReportSoon;
    }

    public IReadOnlyList<string> Types => ["csi"];

    public bool Handles(Volume volume) => volume.Csi is not null;

    public bool IsReadOnly(Volume volume) => volume.Csi!.ReadOnly == true;

    public string Source(Volume volume, string path) => new FileInfo(path).LinkTarget ?? path;

    public bool Knows(PodUid pod, string volume) => _mounts.Find(pod.Value, volume) is not null;

    /// <summary>The registry cannot be restarted, because it would forget which sockets belong to its drivers.</summary>
    public BackgroundLoop[] Loops =>
    [
        new("csi-drivers", _registry.RunAsync),
        new("csi-status", _reporter.RunAsync),
    ];

    public Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, string path, CancellationToken cancellation) =>
        PrepareAsync(pod, volume.Name, path, () => Task.FromResult(CsiVolume.Inline(pod.Pod, volume)), cancellation);

    /// <summary>Mounts the volume. If it is mounted, grows it and renews it where the driver asks for that.</summary>
    public async Task<OrderOutcome> PrepareAsync(
        DesiredPod pod, string name, string path, Func<Task<CsiVolume>> describe, CancellationToken cancellation)
    {
        bool IsMounted() => _mounts.Find(pod.Uid.Value, name)?.Boot == NodeDescription.MachineBootId;
        OrderOutcome outcome = OrderOutcome.Watched;
        try
        {
            CsiVolume volume = await describe();
            await _gates.RunAsync(CsiNames.InUse(volume.Source.Driver, volume.Source.VolumeHandle), async () =>
            {
                CSIDriverSpec? rules = await _inputs.RulesAsync(volume.Source.Driver, cancellation);
                if (!IsMounted()) await MountAsync(pod.Pod, name, volume, rules, cancellation);
                else if (rules?.RequiresRepublish == true)
                {
                    CsiMount mount = _mounts.Find(pod.Uid.Value, name)!;
                    await PublishAsync(pod.Pod, volume, rules, mount, await _inputs.AttachmentAsync(mount, cancellation), cancellation);
                }
                if (volume.Growth is { } size) await GrowAsync(pod.Pod, volume, _mounts.Find(pod.Uid.Value, name)!, size, cancellation);
            });
        }
        catch (VolumeException failure) when (IsMounted())
        {
            // Containers go on with the volume as it is, also while the queens or the driver are away.
            outcome = outcome with { Warnings = [new("FailedVolumeUpdate", $"volume {name}: {failure.Message}")] };
        }
        VolumeLinks.Create(path, _mounts.Find(pod.Uid.Value, name)!.Path);
        return outcome;
    }

    public async Task ReleaseAsync(PodUid pod, CancellationToken cancellation)
    {
        _inputs.Forget(pod);
        await Task.WhenAll(_mounts.All.Where(mount => mount.Pod == pod.Value)
            .Select(mount => _gates.RunAsync(mount.Identity, () => UnmountAsync(mount, cancellation))));
    }

    /// <summary>Null if the driver does not measure its volumes.</summary>
    public async Task<DiskSpace?> MeasureAsync(PodUid pod, string volume)
    {
        if (_mounts.Find(pod.Value, volume) is not { Boot.Length: > 0 } mount) return null;
        CsiDriver driver = _registry.Find(mount.Driver);
        if (!driver.Can(Ability.Measures)) return null;
        var place = new VolumePlace { Handle = mount.Handle, Path = mount.Path, StagingPath = mount.StagingPath };
        Statistics answer = await driver.CallAsync("NodeGetVolumeStats", (node, within) => node.NodeGetVolumeStatsAsync(place, within),
            default);
        CsiApi.Amount Of(Unit unit) => answer.Amounts.FirstOrDefault(amount => amount.Unit == unit) ?? new();
        var (bytes, inodes) = (Of(Unit.Bytes), Of(Unit.Inodes));
        return new DiskSpace(0, bytes.Total, bytes.Total - bytes.Used, bytes.Available, inodes.Total, inodes.Available);
    }

    private async Task MountAsync(Pod pod, string name, CsiVolume volume, CSIDriverSpec? rules, CancellationToken cancellation)
    {
        volume.CheckAllowed(rules);
        CsiDriver driver = _registry.Find(volume.Source.Driver);
        CsiMount mount = CsiMount.Of(_root!, pod.Metadata.Uid, name, volume,
            stages: !volume.IsInline && driver.Can(Ability.Stages), isAttached: !volume.IsInline && rules?.AttachRequired != false);
        _mounts.Save(mount);
        // Once the queens know of the use, an attachment that is found afterwards stays.
        if (mount.IsAttached) await _reporter.ReportAsync(cancellation);
        Dictionary<string, string> attachment = await _inputs.AttachmentAsync(mount, cancellation);
        if (mount.StagingPath.Length > 0 && !Others(mount).Any(other => other.Boot == NodeDescription.MachineBootId))
        {
            var request = new Staging
            {
                Handle = mount.Handle,
                Attachment = { attachment },
                Path = Directory.CreateDirectory(mount.StagingPath).FullName,
                Use = volume.UseBy(pod, driver),
                Secrets = { await _inputs.SecretAsync(volume.Source.NodeStageSecretRef, cancellation) },
                Attributes = { volume.Source.VolumeAttributes.ToDictionary() },
            };
            await driver.CallAsync("NodeStageVolume", (node, within) => node.NodeStageVolumeAsync(request, within), cancellation);
        }
        Directory.CreateDirectory(Path.GetDirectoryName(mount.Path)!);
        await PublishAsync(pod, volume, rules, mount, attachment, cancellation);
        if (volume.NeedsGroup(driver, rules)) await VolumeGroups.GiveAsync(mount.Path, pod.Spec.SecurityContext, cancellation);
        _mounts.Save(mount with { Boot = NodeDescription.MachineBootId });
    }

    private async Task PublishAsync(
        Pod pod, CsiVolume volume, CSIDriverSpec? rules, CsiMount mount, Dictionary<string, string> attachment,
        CancellationToken cancellation)
    {
        CsiDriver driver = _registry.Find(mount.Driver);
        var request = new Publishing
        {
            Handle = mount.Handle,
            Attachment = { attachment },
            StagingPath = mount.StagingPath,
            Path = mount.Path,
            Use = volume.UseBy(pod, driver),
            ReadOnly = volume.IsReadOnly,
            Secrets = { await _inputs.SecretAsync(volume.Source.NodePublishSecretRef, cancellation) },
            Attributes = { await _inputs.AttributesAsync(pod, volume, rules, cancellation) },
        };
        if (rules?.ServiceAccountTokenInSecrets == true && request.Attributes.Remove(CsiInputs.Tokens, out string? tokens))
        {
            request.Secrets[CsiInputs.Tokens] = tokens;
        }
        await driver.CallAsync("NodePublishVolume", (node, within) => node.NodePublishVolumeAsync(request, within), cancellation);
    }

    private async Task GrowAsync(Pod pod, CsiVolume volume, CsiMount mount, Quantity size, CancellationToken cancellation)
    {
        CsiDriver driver = _registry.Find(mount.Driver);
        // Then the driver's resizer completes the claim.
        if (!driver.Can(Ability.Expands) || volume.IsReadOnly) return;
        var request = new Expansion
        {
            Handle = mount.Handle,
            Path = mount.Path,
            Size = new Size { Bytes = size.Value },
            StagingPath = mount.StagingPath,
            Use = volume.UseBy(pod, driver),
            Secrets = { await _inputs.SecretAsync(volume.Source.NodeExpandSecretRef, cancellation) },
        };
        await driver.CallAsync("NodeExpandVolume", (node, within) => node.NodeExpandVolumeAsync(request, within), cancellation);
        VolumeException.Demand(await _link.ReportGrowthAsync(volume.Claim!, size, cancellation), "the new size cannot be reported");
    }

    private async Task UnmountAsync(CsiMount mount, CancellationToken cancellation)
    {
        CsiDriver driver = _registry.Find(mount.Driver);
        _mounts.Save(mount with { Boot = "" });
        // Two volumes of one pod can name the same claim.
        if (!Others(mount).Any(other => other.Path == mount.Path))
        {
            var place = new VolumePlace { Handle = mount.Handle, Path = mount.Path };
            await driver.CallAsync("NodeUnpublishVolume", (node, within) => node.NodeUnpublishVolumeAsync(place, within), cancellation,
                new());
            RemoveEmpty(mount.Path);
        }
        if (mount.StagingPath.Length > 0 && !Others(mount).Any())
        {
            var place = new VolumePlace { Handle = mount.Handle, Path = mount.StagingPath };
            await driver.CallAsync("NodeUnstageVolume", (node, within) => node.NodeUnstageVolumeAsync(place, within), cancellation, new());
            RemoveEmpty(mount.StagingPath);
        }
        _mounts.Delete(mount);
        _reporter.ReportSoon();
    }

    private IEnumerable<CsiMount> Others(CsiMount mount) =>
        _mounts.All.Where(other => other.Identity == mount.Identity && (other.Pod, other.Volume) != (mount.Pod, mount.Volume));

    /// <summary>
    /// Removes a former mount point and the folders that were made for it. Anything with content stays,
    /// because it may be data.
    /// </summary>
    private static void RemoveEmpty(string path)
    {
        if (VolumePrograms.IsMounted(path)) throw new VolumeException($"the CSI driver has left {path} mounted");
        if (new FileInfo(path) is { Exists: true } file && (file.Length == 0 || file.LinkTarget is not null)) file.Delete();
        static bool IsShared(string folder) => Path.GetFileName(folder) is "pods" or "publish" or "staging"
            || Path.GetDirectoryName(folder)!.EndsWith("/kubernetes.io/csi", StringComparison.Ordinal);
        for (string folder = path; !IsShared(folder); folder = Path.GetDirectoryName(folder)!)
        {
            try
            {
                Directory.Delete(folder);
            }
            catch (DirectoryNotFoundException)
            {
                // The driver has removed it.
            }
            catch (IOException)
            {
                return;
            }
        }
    }
}
