using System.IO.Pipelines;
using Hive.Drone.Runtimes;
using Hive.Images;
using Hive.Images.Pushed;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>
/// The versions of pushed images on this node. The runtime has one version under the image's name.
/// The blobs of the others stay for an undo, and for other nodes.
/// </summary>
internal sealed class PushedVersions(string folder, IContainerRuntime runtime, SharedImages shared, TimeProvider clock) : IDisposable
{
    /// <summary>Blobs that belong to no version stay this long, because their push may still run.</summary>
    private static readonly TimeSpan LongestPush = TimeSpan.FromDays(1);

    private readonly VersionFiles _versions = new(Path.Combine(folder, "versions"));

    /// <summary>Held while a version is imported or removed.</summary>
    private readonly SemaphoreSlim _changing = new(1);

    public BlobFolder Blobs { get; } = new(Path.Combine(folder, "blobs"));

    /// <summary>The pods of this node. The versions of their containers are never removed.</summary>
    public Func<IReadOnlyCollection<PodView>> Pods { get; set; } = () => [];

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
            IEnumerable<Digest> ofRecords = current.Values.Select(Digest.Parse).SelectMany(Blobs.PartsOf);
            Blobs.DeleteOthers(NeededBlobs().Concat(ofRecords), Now - LongestPush);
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
        if (isLast && await FindInstalledAsync(version.Image, null, cancellation) is not null) shared.Remove(version.Image);
        if (!hasTwin) await RemoveUnlessSharedAsync(version.Id, cancellation);
        _versions.Delete(version);
        foreach (Digest blob in Blobs.PartsOf(version.Digest).Except(NeededBlobs()).ToArray()) Blobs.Delete(blob);
        return true;
    }

    /// <summary>A runtime removes an image with all its names, and another pushed name may have the same content.</summary>
    private async Task RemoveUnlessSharedAsync(string id, CancellationToken cancellation)
    {
        foreach (string name in shared.Names())
        {
            if ((await runtime.FindImageAsync(name, cancellation))?.Id == id) return;
        }
        await runtime.RemoveImageAsync(id, cancellation);
    }

    private bool IsMounted(string image) =>
        Pods().SelectMany(PulledImages.MountedBy).Select(PushedImages.RecordName).Contains(PushedImages.RecordName(image));

    private bool IsInUse(string id) => Pods().SelectMany(PulledImages.IdsOf).Contains(id);

    private IEnumerable<Digest> NeededBlobs() => _versions.All().SelectMany(version => Blobs.PartsOf(version.Digest));
}
