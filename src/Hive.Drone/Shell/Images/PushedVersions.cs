using System.Collections.Concurrent;
using System.IO.Pipelines;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Images;
using Hive.Images.Pushed;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>
/// The versions of pushed images on this node. The runtime has at most one version under the image's
/// name. The blobs of the others stay for an undo, and for other nodes. A version that no pod uses
/// may have only its blobs, from which the runtime unpacks it again.
/// </summary>
internal sealed class PushedVersions(string folder, IContainerRuntime runtime, SharedImages shared, TimeProvider clock, PodViews views)
    : IDisposable
{
    /// <summary>Blobs that belong to no version stay this long, because their push may still run.</summary>
    private static readonly TimeSpan LongestPush = TimeSpan.FromDays(1);

    /// <summary>On a disk that is short of room, those blobs stay only this long.</summary>
    private static readonly TimeSpan UsualPush = TimeSpan.FromHours(1);

    /// <summary>A version is not judged as unused this soon after its installation, because its record or workload may follow.</summary>
    private static readonly TimeSpan FreshFor = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<Digest, DateTime> _installedAt = new();
    private readonly VersionFiles _versions = new(Path.Combine(folder, "versions"));

    /// <summary>Held while a version is imported or removed.</summary>
    private readonly SemaphoreSlim _changing = new(1);

    public BlobFolder Blobs { get; } = new(Path.Combine(folder, "blobs"));

    public bool IsEmpty => !Directory.Exists(folder);

    private DateTime Now => clock.GetUtcNow().UtcDateTime;

    /// <summary>Finds the version that the runtime has under the name. Returns null if that is no pushed one, or not the wanted one.</summary>
    public async Task<ImageVersion?> FindInstalledAsync(string image, Digest? wanted, CancellationToken cancellation)
    {
        List<ImageVersion> known = _versions.Of(image);
        if (known.Count == 0) return null;
        RuntimeImage? named = await runtime.FindImageAsync(image, cancellation);
        return known.Find(version => version.Id == named?.Id && (wanted is null || version.Digest == wanted));
    }

    /// <summary>Finds the version that was current last, if the runtime has no image of that name. Otherwise returns null.</summary>
    public async Task<ImageVersion?> FindPackedAsync(string image, CancellationToken cancellation)
    {
        if (_versions.Of(image).MaxBy(version => version.CurrentAt) is not { } last) return null;
        return await runtime.FindImageAsync(image, cancellation) is null ? last : null;
    }

    /// <inheritdoc cref="PulledImages.FindUsedAsync"/>
    public Task<HashSet<string>> FindUsedAsync(CancellationToken cancellation) => PulledImages.FindUsedAsync(views.Current, runtime, cancellation);

    /// <summary>The versions that were not installed just now. The one that was current longest ago comes first.</summary>
    public IEnumerable<ImageVersion> ListSettled() =>
        _versions.All().Where(version => !IsFresh(version)).OrderBy(version => version.CurrentAt);

    /// <summary>Returns for each version the size of the blobs that no other version needs.</summary>
    public Dictionary<(string Record, Digest Digest), long> MeasureOwnBlobs()
    {
        Dictionary<(string, Digest), Digest[]> parts = _versions.All()
            .ToDictionary(version => (version.Record, version.Digest), version => Blobs.PartsOf(version.Digest).Distinct().ToArray());
        Dictionary<Digest, int> users = parts.Values.SelectMany(blobs => blobs).CountBy(blob => blob).ToDictionary();
        return parts.ToDictionary(pair => pair.Key, pair => pair.Value.Where(blob => users[blob] == 1).Sum(Blobs.SizeOf));
    }

    /// <summary>Finds the blobs that failed pushes have left.</summary>
    /// <param name="current">The digests of all records, by the records' names.</param>
    public FileInfo[] FindAbandonedBlobs(IReadOnlyDictionary<string, string> current) =>
        Blobs.FindOthers(NeededBlobs().Concat(BlobsOf(current)), Now - UsualPush);

    /// <summary>The unpacked versions that no pod here needs. A version that was installed last, and just now, is left out.</summary>
    public async Task<List<RuntimeImage>> FindIdleUnpackedAsync(CancellationToken cancellation)
    {
        HashSet<string> used = await FindUsedAsync(cancellation);
        ImageVersion[] all = [.. _versions.All().OrderBy(version => version.CurrentAt)];

        // The pod for which the last version was installed may not be here yet.
        if (all.LastOrDefault(IsFresh) is { } last) used.Add(last.Id);

        List<RuntimeImage> idle = [];
        foreach (string id in all.Select(version => version.Id).Except(used))
        {
            if (await runtime.FindImageAsync(id, cancellation) is { } image) idle.Add(image with { Id = id });
        }
        return idle;
    }

    /// <summary>Leaves only the blobs of the versions that no workload of the cluster needs.</summary>
    public async Task RemoveUnpackedAsync(PushedRecords records, CancellationToken cancellation)
    {
        HashSet<ImageVersion> unused = [.. records.UnusedOf(ListSettled())];
        HashSet<string> needed = [.. _versions.All().Except(unused).Select(version => version.Id)];
        foreach (RuntimeImage image in await FindIdleUnpackedAsync(cancellation))
        {
            if (!needed.Contains(image.Id)) await RemoveUnpackedAsync(image.Id, cancellation);
        }
    }

    /// <summary>Removes an image from the runtime, unless a container has it or the blobs could not give it again.</summary>
    public async Task RemoveUnpackedAsync(string id, CancellationToken cancellation)
    {
        await _changing.WaitAsync(cancellation);
        try
        {
            ImageVersion[] versions = [.. _versions.All().Where(version => version.Id == id)];
            if (IsInUse(id) || versions.Length == 0 || !versions.All(version => Blobs.IsIntact(version.Digest))) return;
            HashSet<string?> records = [.. versions.Select(version => version.Record)];
            IEnumerable<string> namesWithoutBlobs = shared.Names().Where(name => !records.Contains(PushedImages.RecordName(name)));
            await RemoveUnlessNamedAsync(id, namesWithoutBlobs, cancellation);
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Removes one version with its blobs, unless a pod has it or it is new. Returns true if it is gone.</summary>
    public async Task<bool> RemoveAsync(ImageVersion version, CancellationToken cancellation)
    {
        await _changing.WaitAsync(cancellation);
        try
        {
            return !IsFresh(version) && await TryRemoveAsync(version, cancellation);
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Gives the image's name to a version whose blobs are here.</summary>
    /// <exception cref="IOException">A blob is missing, or the runtime refuses the image.</exception>
    public async Task<ImageVersion> InstallAsync(string image, Digest digest, CancellationToken cancellation)
    {
        await _changing.WaitAsync(cancellation);
        try
        {
            if (await FindInstalledAsync(image, digest, cancellation) is { } present) return present;
            if (await FindInstalledAsync(image, null, cancellation) is { } replaced) _versions.MarkCurrent(replaced, Now);
            RuntimeImage imported = await ImportAsync(image, digest, cancellation);
            var version = new ImageVersion(image, digest, imported.Id, Now);
            shared.Add(image, imported.Bytes);
            _versions.Write(version);
            _installedAt[digest] = Now;
            return version;
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Removes the versions that no record has named for a time.</summary>
    /// <param name="current">The digests of all records, by the records' names.</param>
    public async Task SweepAsync(IReadOnlyDictionary<string, string> current, TimeSpan kept, CancellationToken cancellation)
    {
        await _changing.WaitAsync(cancellation);
        try
        {
            foreach (ImageVersion version in _versions.All())
            {
                if (current.GetValueOrDefault(version.Record) == version.Digest.ToString()) _versions.MarkCurrent(version, Now);
                else if (Now - version.CurrentAt > kept) await TryRemoveAsync(version, cancellation);
            }
            Blobs.DeleteOthers(NeededBlobs().Concat(BlobsOf(current)), Now - LongestPush);
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Removes all versions of an image, also one that was pushed without a record. Returns false if a pod has one.</summary>
    public async Task<bool> TryRemoveAsync(string image, CancellationToken cancellation)
    {
        await _changing.WaitAsync(cancellation);
        try
        {
            if (IsMounted(image)) return false;
            bool isGone = true;
            foreach (ImageVersion version in _versions.Of(image)) isGone &= await TryRemoveAsync(version, cancellation);
            if (!isGone || !shared.Contains(image)) return isGone;
            RuntimeImage? unrecorded = await runtime.FindImageAsync(image, cancellation);
            if (unrecorded is not null && IsInUse(unrecorded.Id)) return false;
            shared.Remove(image);
            if (unrecorded is not null) await RemoveUnlessSharedAsync(unrecorded.Id, cancellation);
            return true;
        }
        finally
        {
            _changing.Release();
        }
    }

    public void Dispose() => _changing.Dispose();

    private async Task<RuntimeImage> ImportAsync(string image, Digest digest, CancellationToken cancellation)
    {
        Blobs.DeleteDamaged(digest);
        if (Blobs.Reserve(digest) is [var missing, ..]) throw new IOException($"this node lacks {missing}; push the image again");
        var pipe = new Pipe();
        Task writing = FillAsync(pipe.Writer, image, digest, cancellation);
        try
        {
            string? problem = await runtime.ImportCopyAsync(pipe.Reader.AsStream(leaveOpen: true), cancellation);
            if (problem is not null) throw new IOException(problem);
        }
        finally
        {
            await pipe.Reader.CompleteAsync();
            await writing;
        }
        return await runtime.FindImageAsync(image, cancellation) ?? throw new IOException($"the runtime imported {image}, but lacks it");
    }

    /// <summary>The reader of the pipe gets any failure.</summary>
    private async Task FillAsync(PipeWriter pipe, string image, Digest digest, CancellationToken cancellation)
    {
        try
        {
            await Blobs.WriteArchiveAsync(digest, image, pipe.AsStream(leaveOpen: true), cancellation);
            await pipe.CompleteAsync();
        }
        catch (Exception failure)
        {
            await pipe.CompleteAsync(failure);
        }
    }

    private async Task<bool> TryRemoveAsync(ImageVersion version, CancellationToken cancellation)
    {
        Invariant.Check(_changing.CurrentCount == 0);
        bool hasTwin = _versions.All().Count(other => other.Id == version.Id) > 1;
        if (IsInUse(version.Id) && !hasTwin) return false;
        bool isLast = _versions.Of(version.Image).Count == 1;
        string? named = (await runtime.FindImageAsync(version.Image, cancellation))?.Id;
        if (isLast && (named is null || named == version.Id)) shared.Remove(version.Image);
        if (!hasTwin) await RemoveUnlessSharedAsync(version.Id, cancellation);
        _versions.Delete(version);
        _installedAt.TryRemove(version.Digest, out _);
        foreach (Digest blob in Blobs.PartsOf(version.Digest).Except(NeededBlobs()).ToArray()) Blobs.Delete(blob);
        return true;
    }

    /// <summary>A runtime removes an image with all its names, and another pushed name may have the same content.</summary>
    private Task RemoveUnlessSharedAsync(string id, CancellationToken cancellation) =>
        RemoveUnlessNamedAsync(id, shared.Names(), cancellation);

    private async Task RemoveUnlessNamedAsync(string id, IEnumerable<string> names, CancellationToken cancellation)
    {
        foreach (string name in names)
        {
            if ((await runtime.FindImageAsync(name, cancellation))?.Id == id) return;
        }
        await runtime.RemoveImageAsync(id, cancellation);
    }

    private bool IsFresh(ImageVersion version) => _installedAt.TryGetValue(version.Digest, out DateTime at) && Now - at < FreshFor;

    private bool IsMounted(string image) =>
        views.Current.SelectMany(PulledImages.MountedBy).Select(PushedImages.RecordName).Contains(PushedImages.RecordName(image));

    private bool IsInUse(string id) => views.Current.SelectMany(PulledImages.IdsOf).Contains(id);

    private IEnumerable<Digest> BlobsOf(IReadOnlyDictionary<string, string> digests) =>
        digests.Values.Select(Digest.Parse).SelectMany(Blobs.PartsOf);

    private IEnumerable<Digest> NeededBlobs() => _versions.All().SelectMany(version => Blobs.PartsOf(version.Digest));
}
