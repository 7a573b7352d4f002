using Hive.Objects.Yaml;

namespace Hive.Compose;

/// <summary>One service during its translation. Each step reads some of its keys, and adds to its pod and its objects.</summary>
internal sealed class ServiceScope(ProjectScope project, Element source)
{
    public ProjectScope Project => project;

    public Remarks Remarks => project.Remarks;

    public Element Source => source;

    public string Name { get; } = ComposeNames.Of(source.Key);

    public StringMap Selector => project.Labels.With(ComposeNames.ServiceLabel, Name);

    public StringMap PodLabels { get; set; } = StringMap.Empty;

    public StringMap PodAnnotations { get; set; } = StringMap.Empty;

    /// <summary>Under Compose, a container has no token for an API, and no variables about other services.</summary>
    public PodSpec Pod { get; set; } = new() { AutomountServiceAccountToken = false, EnableServiceLinks = false };

    public Container Container { get; set; } = new() { Name = ComposeNames.Of(source.Key) };

    public List<Manifest> Objects { get; } = [];

    /// <inheritdoc cref="ServicePlan.Files"/>
    public List<FileImage> Files { get; } = [];

    /// <inheritdoc cref="ServicePlan.Pull"/>
    public ImagePull? Pull { get; set; }

    public int Replicas => (source["deploy"]?["replicas"] ?? source["scale"])?.AsCount() ?? 1;

    public bool IsGlobal => source["deploy"]?["mode"]?.OneOf("replicated", "global") == "global";

    public bool IsOneOff => source.Key == project.Source.OneOff?.Name;

    public Element? this[string key] => source[key];

    /// <summary>Reads a key below <c>x-hive</c>.</summary>
    public Element? Option(string key) => source["x-hive"]?[key];

    public void Add(string name, HiveObject value)
    {
        ObjectMeta metadata = project.Metadata(name) with { Labels = Selector, Annotations = value.Metadata.Annotations };
        Objects.Add(project.ManifestOf(value with { Metadata = metadata }, source));
    }

    /// <summary>
    /// Adds an object whose name depends on its content, and returns that name. So a change starts
    /// a rollout, and old pods and a rollback keep the old content.
    /// </summary>
    public string AddVersioned(string stem, HiveObject value)
    {
        string name = VersionedName(stem, value);
        if (Objects.All(known => known.Name != name)) Add(name, value);
        return name;
    }

    public string VersionedName(string stem, HiveObject value) =>
        value is Secret secret ? project.Secrets.NameOf(stem, secret) : $"{stem}-{ComposeNames.Hash(HiveJson.Write(value))}";
}
