namespace Hive.Objects;

/// <summary>One row of <see cref="ApiFeatures"/>.</summary>
/// <param name="Name">The name of Kubernetes' feature gate.</param>
/// <param name="Since">The minor version of Kubernetes that turns it on. Null if no known version does.</param>
/// <param name="Fields">The fields that use the feature, each as <c>Record.field</c> of the <c>.fields</c> files.</param>
public sealed record ApiFeature(string Name, int? Since, params IReadOnlyList<string> Fields)
{
    public bool IsOn => Since <= HiveVersion.KubernetesMinor && Lack is null;

    /// <summary>Why the feature stays off in Hive, although Kubernetes turns it on. Warnings repeat it.</summary>
    public string? Lack { get; init; }

    /// <summary>The kinds that the feature adds.</summary>
    public IReadOnlyList<Type> Kinds { get; init; } = [];

    /// <summary>Queens below this level drop the fields, and do not know the kinds.</summary>
    public FormatLevel Level { get; init; } = FormatLevel.First;
}
