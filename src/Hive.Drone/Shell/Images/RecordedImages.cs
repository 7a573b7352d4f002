using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Images;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// Gives new containers the version that an image's record names, whatever their pull policy. Without
/// queens, they get the version that this node installed last.
/// </summary>
internal sealed class RecordedImages(PushedVersions versions, ImagePeers peers, IQueenLink link, DroneOptions options)
{
    private static readonly TimeSpan SweepEvery = TimeSpan.FromHours(1);

    public BackgroundLoop Sweep =>
        BackgroundLoop.Every("image-sweep", SweepEvery, run => SweepAsync(run.Cancellation)) with { Deadline = SweepEvery };

    public PushedVersions Versions => versions;

    /// <summary>Returns null if the image was not pushed with a record.</summary>
    public async Task<OrderOutcome?> EnsureAsync(Order.EnsureImage order, ImageReference image, CancellationToken cancellation)
    {
        LinkAnswer<PushedRecords> records = await link.GetPushedAsync(options.NodeName, image.Name, cancellation);
        Digest? wanted = records.Value?.Digests.Values.FirstOrDefault() is { } digest ? Digest.Parse(digest) : null;
        if (records.Ok && wanted is null) return null;
        if (await versions.FindInstalledAsync(image.Name, wanted, cancellation) is { } installed)
        {
            string present = $"Container image \"{order.Reference}\" already present on machine";
            return new OrderOutcome(OrderResult.Done, Value: installed.Id, Message: present);
        }

        // Without queens, a registry's image of this name must not replace a version that is no longer unpacked.
        wanted ??= (await versions.FindPackedAsync(image.Name, cancellation))?.Digest;
        if (wanted is null) return null;
        if (!order.Pull) return OrderOutcome.Retry(ImageReasons.MustPull, "");
        try
        {
            await FetchAsync(image.Name, wanted.Value, cancellation);
            ImageVersion version = await versions.InstallAsync(image.Name, wanted.Value, cancellation);
            return new OrderOutcome(OrderResult.Done, Value: version.Id, Message: $"Loaded pushed image \"{order.Reference}\" ({wanted})");
        }
        catch (IOException failure)
        {
            return OrderOutcome.Retry(ImageReasons.Pull, failure.Message);
        }
    }

    /// <summary>A container can wait for long after it got its image. It starts with a version that was pushed meanwhile.</summary>
    public async Task<Order.StartContainer> RefreshAsync(Order.StartContainer order, CancellationToken cancellation) =>
        await versions.FindInstalledAsync(order.Container.Image, null, cancellation) is { } last ? order with { ImageId = last.Id } : order;

    /// <summary>The versions whose blobs may go for room. There are none while the records are unknown.</summary>
    public async Task<List<Spare>> FindUnusedAsync(CancellationToken cancellation)
    {
        if (await ReadAllRecordsAsync(cancellation) is not { } records) return [];
        HashSet<string> used = await versions.FindUsedAsync(cancellation);
        Dictionary<(string, Digest), long> sizes = versions.MeasureOwnBlobs();

        List<Spare> spare = [];
        long abandoned = versions.FindAbandonedBlobs(records.Digests).Sum(blob => blob.Length);
        if (abandoned > 0) spare.Add(new Spare("failed pushes", abandoned, _ => RemoveAbandonedAsync(records)));
        foreach (ImageVersion version in records.UnusedOf(versions.ListSettled()).Where(version => !used.Contains(version.Id)))
        {
            long bytes = sizes.GetValueOrDefault((version.Record, version.Digest));
            string name = $"{version.Record}@{version.Digest}";
            spare.Add(new Spare(name, bytes, stop => RemoveForRoomAsync(version, stop)) { ImageId = version.Id });
        }
        return spare;
    }

    /// <summary>Looks again, because a repeated push may have reserved those blobs since they were listed.</summary>
    private Task RemoveAbandonedAsync(PushedRecords records)
    {
        foreach (FileInfo blob in versions.FindAbandonedBlobs(records.Digests)) blob.Delete();
        return Task.CompletedTask;
    }

    /// <summary>Asks the queens again, because a workload may have named the version since it was listed.</summary>
    private async Task RemoveForRoomAsync(ImageVersion version, CancellationToken cancellation)
    {
        PushedRecords? records = await ReadAllRecordsAsync(cancellation);
        if (records is null || !records.UnusedOf([version]).Any()) return;
        bool isRemoved = await versions.RemoveAsync(version, cancellation);
        if (isRemoved) options.Log.VersionRemovedForRoom(version.Image, version.Digest.ToString());
    }

    /// <summary>Removes the versions that no undo needs any more, and the unpacked form of unused ones.</summary>
    private async Task SweepAsync(CancellationToken cancellation)
    {
        if (await ReadAllRecordsAsync(cancellation) is not { } records) return;
        TimeSpan kept = TimeSpan.FromSeconds(PushedImages.KeptSeconds(options.Settings()));
        await versions.SweepAsync(records.Digests, kept, cancellation);
        await versions.RemoveUnpackedAsync(records, cancellation);
    }

    /// <summary>Returns null if this node has no pushed image, or no queen answers.</summary>
    private async Task<PushedRecords?> ReadAllRecordsAsync(CancellationToken cancellation) =>
        versions.IsEmpty ? null : (await link.GetPushedAsync(options.NodeName, "", cancellation)).Value;

    private async Task FetchAsync(string image, Digest version, CancellationToken cancellation)
    {
        if (versions.Blobs.Reserve(version).Count == 0) return;
        string? problem = "no other node has it";
        foreach (ImageSource source in await link.FindImageAsync(options.NodeName, image, cancellation))
        {
            problem = await peers.FetchBlobsAsync(versions.Blobs, version, source, cancellation);
            if (problem is null) return;
            options.Log.ImageNotFetched(image, source.Node, problem);
        }
        throw new IOException($"this node lacks the version that was pushed last; start a node that has it, or push it again ({problem})");
    }
}
