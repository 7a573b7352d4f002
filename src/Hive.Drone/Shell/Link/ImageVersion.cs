using Hive.Images;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>A version of a pushed image that this node's runtime has imported.</summary>
/// <param name="Id">The runtime's id of the image.</param>
/// <param name="CurrentAt">When this node last knew it as the version of its record.</param>
internal sealed record ImageVersion(string Image, Digest Digest, string Id, DateTime CurrentAt)
{
    public string Record => PushedImages.RecordName(Image)!;
}
