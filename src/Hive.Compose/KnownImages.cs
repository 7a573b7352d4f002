namespace Hive.Compose;

/// <summary>The facts about a project's images that its files do not have.</summary>
public sealed class KnownImages
{
    /// <summary>The built version for each <see cref="ImageBuild.Image"/>.</summary>
    public IReadOnlyDictionary<string, string> Built { get; set; } = new Dictionary<string, string>();

    /// <summary>For each service, the digests that were pushed last under the name of its image.</summary>
    public Dictionary<string, string> Pushed { get; } = [];

    /// <summary>
    /// For each service, the digest behind its tag. With null, the service keeps the plain tag. A service that
    /// is missing here needs a node to find its digest.
    /// </summary>
    public Dictionary<string, string?> Digests { get; } = [];

    /// <summary>The claims that go on standing for large read-only paths, because the user may not push images.</summary>
    public HashSet<string> KeptCopies { get; } = [];

    /// <summary>For each service, the <c>VOLUME</c> paths of its image that a node has found unmounted.</summary>
    public Dictionary<string, string[]> Volumes { get; } = [];
}
