namespace Hive.Compose;

/// <summary>The facts about a project's images that its files do not have.</summary>
public sealed class KnownImages
{
    /// <summary>The built version for each <see cref="ImageBuild.Image"/>.</summary>
    public IReadOnlyDictionary<string, string> Built { get; set; } = new Dictionary<string, string>();

    /// <summary>For each service, the digests that were pushed last under the name of its image.</summary>
    public Dictionary<string, string> Pushed { get; } = [];

    /// <summary>For each service, the <c>VOLUME</c> paths of its image that a node has found unmounted.</summary>
    public Dictionary<string, string[]> Volumes { get; } = [];
}
