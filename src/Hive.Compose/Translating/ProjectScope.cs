using System.Text.Json.Nodes;
using Hive.Objects.Yaml;

namespace Hive.Compose;

/// <summary>The state that all services of one translation share.</summary>
internal sealed class ProjectScope
{
    private readonly Dictionary<(string Kind, string Name), Element> _origins = [];

    /// <param name="document">The project's document, without the keys that were refused already.</param>
    public ProjectScope(
        ComposeProject project, Element document, string @namespace, KnownImages images, KnownSecrets secrets, Remarks remarks)
    {
        (Source, Namespace, Images, Secrets, Remarks) = (project, @namespace, images, secrets, remarks);
        Document = document.Copy();
        Labels = StringMap.Of((ComposeNames.ProjectLabel, ComposeNames.Of(Document.Require("name").Text)));
        Services = [.. project.Services.Select(name => new ServiceScope(this, Document.Require("services").Require(name)))];
    }

    public ComposeProject Source { get; }

    /// <summary>A copy in which only this translation has read keys.</summary>
    public Element Document { get; }

    public KnownImages Images { get; }

    public KnownSecrets Secrets { get; }

    /// <summary>The names of the Jobs in the cluster that have not failed.</summary>
    public IReadOnlyCollection<string> PresentJobs { get; init; } = [];

    public string Namespace { get; }

    public Remarks Remarks { get; }

    public StringMap Labels { get; }

    public IReadOnlyList<ServiceScope> Services { get; }

    public ServiceScope? FindService(string name) => Services.FirstOrDefault(service => service.Source.Key == name);

    /// <summary>The definition of a network, volume, secret or config. It may be empty.</summary>
    public Element Resource(string section, string name) =>
        Document[section]?[name] ?? Document[section]?.Mapping?.GetValueOrDefault(name) ?? Document.NewMapping();

    public ObjectMeta Metadata(string name) => new() { Name = name, Namespace = Namespace, Labels = Labels };

    /// <param name="origin">The part of the file that the object stands for.</param>
    public Manifest ManifestOf(HiveObject value, Element origin)
    {
        Invariant.Check(value.Name.Length > 0);
        if (!_origins.TryAdd((value.Kind, value.Name), origin))
        {
            string other = _origins[(value.Kind, value.Name)].Key;
            throw origin.Mistake($"needs the {value.Kind} {value.Name}, and so does {other}. Rename one of them");
        }
        JsonObject document = HiveJson.ToNode(value);
        document.Remove("status");
        return new Manifest(document, value.ApiVersion, value.Kind, value.Name, value.Namespace);
    }

    /// <summary>Compose's labels may have any value, so they become annotations.</summary>
    public StringMap Annotations(IEnumerable<Element> labels)
    {
        StringMap annotations = StringMap.Empty;
        foreach (Element label in labels)
        {
            if (Names.QualifiedName(label.Key) is null) annotations = annotations.With(label.Key, label.Text);
            else Remarks.Warn(label, "is dropped, because an annotation cannot have this name");
        }
        return annotations;
    }
}
