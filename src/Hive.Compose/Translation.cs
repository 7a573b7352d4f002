using Hive.Objects.Yaml;

namespace Hive.Compose;

/// <summary>The objects of a project, and the work that a client does around them.</summary>
/// <param name="Services">In the order of their start.</param>
public sealed record Translation(Manifest Namespace, IReadOnlyList<ClaimPlan> Claims, IReadOnlyList<ServicePlan> Services)
{
    /// <summary>The networks that its namespace must join.</summary>
    public IReadOnlyList<string> SharedNetworks { get; init; } = [];

    public IEnumerable<Manifest> Objects =>
        [Namespace, .. Claims.Select(claim => claim.Claim), .. Services.SelectMany(service => service.Objects)];

    /// <summary>Leaves out all services but one, and those that it needs directly or through others.</summary>
    /// <param name="running">These are left out too, and no service waits for them.</param>
    public Translation OnlyFor(string service, IReadOnlySet<string> running)
    {
        HashSet<string> needed = [service];
        List<ServicePlan> kept = [];
        foreach (ServicePlan plan in Services.Reverse())
        {
            if (!needed.Contains(plan.Name)) continue;
            Prerequisite[] open = [.. plan.Needs.Where(need => !running.Contains(need.Service))];
            needed.UnionWith(open.Select(need => need.Service));
            kept.Insert(0, plan with { Needs = open });
        }
        return this with { Services = kept };
    }
}

/// <param name="Objects">The workload is last, so that its policy and its files exist when it starts.</param>
public sealed record ServicePlan(string Name, IReadOnlyList<Manifest> Objects, IReadOnlyList<Prerequisite> Needs, ImageBuild? Build)
{
    public Manifest Workload => Objects[^1];

    /// <summary>True if its pod waits until each <c>VOLUME</c> of its image has a mount.</summary>
    public bool KeepsImageVolumes { get; init; }

    /// <summary>The claims that must be on its node: its own, and those of the services that share volumes with it.</summary>
    public IReadOnlyList<string> ClaimsOfGroup { get; init; } = [];

    /// <summary>The images that the client must push for its large read-only paths.</summary>
    public IReadOnlyList<FileImage> Files { get; init; } = [];

    /// <summary>Null unless its image is a tag that a registry may change.</summary>
    public ImagePull? Pull { get; init; }
}

/// <param name="Image">The name, whose tag follows from the content.</param>
/// <param name="Source">The file or folder of the user's machine.</param>
public sealed record FileImage(string Image, string Source);

/// <param name="Image">The name that the Compose file gives to the image.</param>
/// <param name="IsAlways">True if each apply asks the registry again.</param>
public sealed record ImagePull(string Image, bool IsAlways);

/// <summary>A service that must run before another one is applied.</summary>
/// <param name="MustBeReady">It must also be healthy or, as a Job, complete.</param>
public sealed record Prerequisite(string Service, bool MustBeReady, bool IsRequired);

/// <param name="Source">The file or folder of the user's machine that fills the new claim. Null if there is none.</param>
/// <param name="Companions">The claims that must be on the same node.</param>
/// <param name="NodeSelector">The labels that this node must have.</param>
public sealed record ClaimPlan(Manifest Claim, string? Source, IReadOnlyList<string> Companions, StringMap NodeSelector)
{
    /// <summary>Its name under the key <c>volumes</c>. Null if it has none.</summary>
    public string? Volume { get; init; }

    /// <summary>True if several services need the claims of <see cref="Companions"/>.</summary>
    public bool IsInSharedGroup { get; init; }

    /// <summary>The path that the claim stands for, even an empty one. Null if there is none, or if the user has chosen a claim.</summary>
    public string? ComparedPath { get; init; }
}

/// <param name="Image">The name that the Compose file gives to the image.</param>
/// <param name="Options">For the build command of Docker or Podman.</param>
public sealed record ImageBuild(string Image, string Context, IReadOnlyList<string> Options, string? InlineDockerfile);
