using Hive.Drone.Pods;

namespace Hive.Drone.Shell;

/// <summary>The stores of a drone's images.</summary>
internal sealed class ImageParts
{
    public ImageParts(DroneBase basis, PodViews views)
    {
        PushedFolder = basis.PathOf("pushed");
        Shared = new SharedImages(basis.PathOf("shared-images"));
        Peers = new ImagePeers(basis.Runtime, Shared, basis.Link, basis.Options);
        Versions = new PushedVersions(PushedFolder, basis.Runtime, Shared, basis.Options.Clock, views);
        Recorded = new RecordedImages(Versions, Peers, basis.Link, basis.Options);
        Pulled = new PulledImages(basis.PathOf("images"), basis.Runtime, views);
        Private = PrivateImages.Attach(basis.PathOf("private-images"), basis.Runtime, Pulled);
    }

    public string PushedFolder { get; }
    public SharedImages Shared { get; }
    public ImagePeers Peers { get; }
    public PushedVersions Versions { get; }
    public RecordedImages Recorded { get; }
    public PulledImages Pulled { get; }
    public PrivateImages Private { get; }
}
