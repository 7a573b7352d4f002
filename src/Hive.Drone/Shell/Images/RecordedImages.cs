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

    /// <summary>Returns null if the image was not pushed with a record.</summary>
    public async Task<OrderOutcome?> EnsureAsync(Order.EnsureImage order, ImageReference image, CancellationToken cancellation)
    {
        LinkAnswer<IReadOnlyDictionary<string, string>> records = await link.GetPushedAsync(options.NodeName, image.Name, cancellation);
        Digest? wanted = records.Value?.Values.FirstOrDefault() is { } digest ? Digest.Parse(digest) : null;
        if (records.Ok && wanted is null) return null;
        if (await versions.FindInstalledAsync(image.Name, wanted, cancellation) is { } installed)
        {
            string present = $"Container image \"{order.Reference}\" already present on machine";
            return new OrderOutcome(OrderResult.Done, Value: installed.Id, Message: present);
        }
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

    /// <summary>Removes the versions that no undo needs any more. It removes nothing while the records are unknown.</summary>
    private async Task SweepAsync(CancellationToken cancellation)
    {
        if (versions.IsEmpty) return;
        LinkAnswer<IReadOnlyDictionary<string, string>> records = await link.GetPushedAsync(options.NodeName, "", cancellation);
        if (!records.Ok) return;
        TimeSpan kept = TimeSpan.FromSeconds(PushedImages.KeptSeconds(options.Settings()));
        await versions.SweepAsync(records.Value!, kept, cancellation);
    }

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
